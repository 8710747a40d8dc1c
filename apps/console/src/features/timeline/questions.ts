/** What the pages ask for; the server asks for the same beforehand. */
export const latestQuestion = { search: "", isByPeople: false, isBrief: true, limit: 30 };
export const latestByPeopleQuestion = { search: "", isByPeople: true, limit: 5 };
export const eventsInSteps = 100;
/** As many as the server gives at most. */
export const eventsMax = 2_000;

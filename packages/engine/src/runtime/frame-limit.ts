/**
 * The longest frame that a Network transfers; longer ones are not sent. Code that builds frames from clients'
 * data or requests must check this first and report the error. A commit of the largest transaction fits.
 */
export const frameBytesMax = 62 * 1024 * 1024;

/** Calls up to this length pass the queue of longer frames. */
export const shortFrameBytesMax = 64 * 1024;

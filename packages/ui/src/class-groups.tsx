import type { Config } from "tailwind-merge";

/** Names of sizes of text. Without them `text-small` would be taken for a colour. */
export const typeScale = [
  "micro",
  "small",
  "body",
  "lead",
  "title",
  "verdict",
  "figure",
  "display",
];

const any = (): boolean => true;
const isLength = (value: string): boolean => /^\[[\d.]+(px|rem|em)\]$/.test(value);
const isArbitrary = (value: string): boolean => value.startsWith("[");
const isWidth = (value: string): boolean => /^\d+$/.test(value) || isLength(value);

const clipping = ["overflow", "overflow-x", "overflow-y", "whitespace"];

/** Groups that are one name with any value, such as `min-w-0`. */
const byName = (names: string) => names.split(" ").map((name) => [name, [{ [name]: [any] }]]);

/**
 * Which classes set the same property, so that the last one counts. tailwind-merge knows all of Tailwind by
 * itself, which is as much script as a whole page; these are the classes that the console has. A test holds them
 * against the original.
 */
export const classGroups: Config<string, string> = {
  cacheSize: 500,
  theme: {},
  classGroups: {
    ...Object.fromEntries(
      byName(
        "p px py pt pr pb pl m mx my mt mr mb ml size w h min-w min-h max-w max-h gap gap-x gap-y leading tracking items justify justify-items self align opacity z top right bottom left inset inset-x inset-y translate-x translate-y overflow overflow-x overflow-y cursor whitespace grid-cols grid-rows col-span duration basis order fill stroke animate col-start border-spacing content place-items place-content",
      ),
    ),
    grow: ["grow", { grow: [any] }],
    shrink: ["shrink", { shrink: [any] }],
    underline: ["underline", "no-underline"],
    "text-transform": ["uppercase", "lowercase", "capitalize", "normal-case"],
    "sr-only": ["sr-only"],
    "not-sr-only": ["not-sr-only"],
    truncate: ["truncate"],
    display:
      "block contents flex grid hidden inline inline-block inline-flex inline-grid table".split(
        " ",
      ),
    position: "absolute fixed relative static sticky".split(" "),
    "font-size": [{ text: [...typeScale, isLength] }],
    "text-align": [{ text: ["left", "center", "right"] }],
    "text-wrap": [{ text: ["balance", "pretty", "wrap", "nowrap"] }],
    "text-color": [{ text: [any] }],
    "font-weight": [{ font: ["normal", "medium", "semibold", "bold"] }],
    "font-family": [{ font: ["sans", "mono"] }],
    bg: [{ bg: [any] }],
    rounded: [{ rounded: ["full", isArbitrary] }],
    shadow: [{ shadow: ["none", isArbitrary] }],
    "shadow-color": [{ shadow: [any] }],
    transition: ["transition", { transition: [any] }],
    flex: [{ flex: ["1", "none", "auto"] }],
    "flex-direction": [{ flex: ["row", "col"] }],
    "flex-wrap": [{ flex: ["wrap", "nowrap"] }],
    break: [{ break: ["all", "words", "keep", "normal"] }],
    "border-w": [{ border: ["", isWidth] }],
    ...Object.fromEntries(
      ["x", "y", "t", "r", "b", "l"].map((side) => [
        `border-w-${side}`,
        [{ [`border-${side}`]: ["", isWidth] }],
      ]),
    ),
    "border-collapse": ["border-collapse", "border-separate"],
    "border-style": [{ border: ["solid", "dashed", "dotted", "none"] }],
    "border-color": [{ border: [any] }],
  },
  conflictingClassGroups: {
    p: ["px", "py", "pt", "pr", "pb", "pl"],
    px: ["pr", "pl"],
    py: ["pt", "pb"],
    m: ["mx", "my", "mt", "mr", "mb", "ml"],
    mx: ["mr", "ml"],
    my: ["mt", "mb"],
    size: ["w", "h"],
    gap: ["gap-x", "gap-y"],
    overflow: ["overflow-x", "overflow-y"],
    inset: ["inset-x", "inset-y", "top", "right", "bottom", "left"],
    "inset-x": ["right", "left"],
    "inset-y": ["top", "bottom"],
    "font-size": ["leading"],
    "place-items": ["items", "justify-items"],
    "place-content": ["content", "justify"],
    truncate: clipping,
    "sr-only": [
      ..."not-sr-only position size w h p px py pt pr pb pl m mx my mt mr mb ml".split(" "),
      ...clipping,
    ],
    "not-sr-only": ["sr-only"],
    flex: ["basis", "grow", "shrink"],
    "border-w-x": ["border-w-r", "border-w-l"],
    "border-w-y": ["border-w-t", "border-w-b"],
    "border-w": [
      "border-w-x",
      "border-w-y",
      "border-w-t",
      "border-w-r",
      "border-w-b",
      "border-w-l",
    ],
  },
  conflictingClassGroupModifiers: {},
  orderSensitiveModifiers: [
    "*",
    "**",
    "after",
    "backdrop",
    "before",
    "details-content",
    "file",
    "first-letter",
    "first-line",
    "marker",
    "placeholder",
    "selection",
  ],
};

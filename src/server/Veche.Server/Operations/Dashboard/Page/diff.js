// The difference between two values, line by line.

import { areEqual, escapedText, hexText, textOf } from "./bytes.js";
import { make } from "./dom.js";
import { count, many } from "./format.js";
import { formatJson } from "./json.js";

/** For each value, from its first changed line to its last. The table of common lines has the square of this. */
const maxLines = 2000;
const contextLines = 3;

/** Both values in the same form: the most readable one that fits both and does not hide the change. */
function textsOf(before, after) {
  const asJson = value => formatJson(textOf(value) ?? "");
  for (const form of [asJson, textOf, escapedText]) {
    const texts = [form(before), form(after)];
    if (!texts.includes(null) && texts[0] !== texts[1]) return texts;
  }
  return [hexText(before), hexText(after)];
}

/** By the longest common subsequence. */
function align(before, after) {
  const common = Array.from({ length: before.length + 1 }, () => new Uint16Array(after.length + 1));
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      common[i][j] = before[i] === after[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }
  const lines = [];
  for (let i = 0, j = 0; i < before.length || j < after.length;) {
    if (before[i] === after[j]) {
      lines.push([" ", before[i++]]);
      j++;
    } else if (j === after.length || i < before.length && common[i + 1][j] >= common[i][j + 1]) lines.push(["-", before[i++]]);
    else lines.push(["+", after[j++]]);
  }
  return lines;
}

/** @returns every line as [mark, text], where the mark is "-", "+" or " "; null when the changes span too many lines. */
export function diffLines(before, after) {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (tail < shorter - head && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const middles = [before, after].map(lines => lines.slice(head, lines.length - tail));
  if (middles.some(lines => lines.length > maxLines)) return null;
  const unchanged = lines => lines.map(line => [" ", line]);
  return unchanged(before.slice(0, head)).concat(align(...middles), unchanged(before.slice(before.length - tail)));
}

export function diffElement(before, after) {
  if (areEqual(before, after)) return make("p", { class: "muted" }, "The values are identical.");
  const lines = diffLines(...textsOf(before, after).map(text => text.split("\n")));
  if (!lines) return make("p", { class: "muted" }, `The changes span more than ${count(maxLines)} lines. Download the values to compare them.`);
  const element = make("pre", { class: "diff" });
  let skipped = 0;
  const showSkipped = () => {
    if (skipped > 0) element.append(make("span", { class: "muted" }, `… ${many(skipped, "unchanged line")}`));
    skipped = 0;
  };
  lines.forEach(([mark, text], i) => {
    if (lines.slice(Math.max(0, i - contextLines), i + contextLines + 1).every(([near]) => near === " ")) {
      skipped++;
      return;
    }
    showSkipped();
    element.append(make({ "-": "del", "+": "ins", " ": "span" }[mark], {}, `${mark} ${text}`));
  });
  showSkipped();
  return element;
}

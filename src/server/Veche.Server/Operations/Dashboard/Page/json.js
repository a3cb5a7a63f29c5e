// Indents JSON without reading its values: JSON.parse would round large numbers, reorder keys and drop duplicates.

import { decode } from "./bytes.js";

const maxLength = 1 << 20;
const maxDepth = 32;

/** Strings are matched whole, so that punctuation inside them is left alone. */
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

const isObjectOrArray = text => /^\s*[{[]/.test(text) && isJson(text);

/** Whether a change turns a JSON object or array into bytes that are not JSON. */
export const breaksJson = (before, after) => isObjectOrArray(decode(before) ?? "") && !isJson(decode(after) ?? "");

/** @returns the indented text; null when it is no JSON object or array, or is beyond the limits. */
export function formatJson(text) {
  if (text.length > maxLength || !isObjectOrArray(text)) return null;
  const parts = [];
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(depth)}`;
  for (const [token] of text.matchAll(tokens)) {
    if (token === "{" || token === "[") {
      if (++depth > maxDepth) return null;
      parts.push(token, newLine());
    } else if (token === "}" || token === "]") {
      depth--;
      parts.push(newLine(), token);
    } else if (token === ",") parts.push(token, newLine());
    else parts.push(token === ":" ? ": " : token);
  }
  return parts.join("");
}

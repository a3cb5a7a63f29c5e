// Search in key names. The API has none, so the page scans the names.

import { fromBase64, keyText } from "./bytes.js";
import { arrange, make } from "./dom.js";
import { count, many } from "./format.js";
import { scan } from "./listing.js";

const maxScanned = 200000;
const maxShown = 200;
const pageKeys = 2000;

const decoder = new TextDecoder();

/** Whether a key's name contains a text, in any case. */
export const matches = (name, text) => [keyText(name), decoder.decode(name)].some(form => form.toLowerCase().includes(text.toLowerCase()));

function rowOf(name, onChosen) {
  const row = make("button", { class: "row found bytes", onclick: () => onChosen(row.entry) }, keyText(name));
  row.entry = { name, isDirectory: false };
  return make("li", {}, row);
}

/** Lists in `results` the matching keys below a prefix, and reports progress in `status`. A repeated search keeps the rows that still match. */
export async function search({ prefix, text, results, status, onChosen, signal }) {
  const before = new Map([...results.children].map(row => [row.textContent, row]));
  const rows = [];
  let [scanned, found] = [0, 0];
  let isCut = false;
  status.textContent = "Searching…";
  for await (const { kvs } of scan(prefix, { limit: String(pageKeys), keys_only: true }, signal)) {
    isCut = scanned >= maxScanned && kvs.length > 0;
    if (isCut) break;
    for (const name of kvs.map(kv => fromBase64(kv.key))) {
      if (matches(name, text) && ++found <= maxShown) rows.push(before.get(keyText(name)) ?? rowOf(name, onChosen));
    }
    if (before.size === 0) arrange(results, rows);
    scanned += kvs.length;
    status.textContent = `Searching… ${many(found, "match", "matches")} in ${many(scanned, "key")} so far.`;
  }
  arrange(results, rows);
  status.textContent = [
    `${many(found, "match", "matches")} in ${isCut ? "the first " : ""}${many(scanned, "key")}.`,
    found > maxShown && `The first ${count(maxShown)} are shown.`,
    isCut && "The other keys were not searched: enter a longer prefix.",
  ].filter(Boolean).join(" ");
}

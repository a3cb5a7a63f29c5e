// Search in key names. The API has none, so the page scans the names.

import { fromBase64, keyText } from "./bytes.js";
import { make } from "./dom.js";
import { count, many } from "./format.js";
import { scan } from "./listing.js";

const maxScanned = 200000;
const maxShown = 200;
const pageKeys = 2000;

/** Lists in `element` the keys below a prefix whose names contain a text, in any case, and reports progress in `status`. */
export async function search({ prefix, text, element, status, onChosen, signal }) {
  const wanted = text.toLowerCase();
  const decoder = new TextDecoder();
  const results = make("ul");
  element.replaceChildren(results);
  let [scanned, found] = [0, 0];
  let isCut = false;
  status.textContent = "Searching…";
  for await (const { kvs } of scan(prefix, { limit: String(pageKeys), keys_only: true }, signal)) {
    isCut = scanned >= maxScanned && kvs.length > 0;
    if (isCut) break;
    for (const name of kvs.map(kv => fromBase64(kv.key))) {
      const shown = keyText(name);
      if (!shown.toLowerCase().includes(wanted) && !decoder.decode(name).toLowerCase().includes(wanted)) continue;
      if (++found > maxShown) continue;
      const row = make("button", { class: "row found bytes", onclick: () => onChosen(row.entry) }, shown);
      row.entry = { name, isDirectory: false };
      results.append(make("li", {}, row));
    }
    scanned += kvs.length;
    status.textContent = `Searching… ${many(found, "match", "matches")} in ${many(scanned, "key")} so far.`;
  }
  status.textContent = [
    `${many(found, "match", "matches")} in ${isCut ? "the first " : ""}${many(scanned, "key")}.`,
    found > maxShown && `The first ${count(maxShown)} are shown.`,
    isCut && "The other keys were not searched: enter a longer prefix.",
  ].filter(Boolean).join(" ");
}

// Which prefixes take the space. A prefix that ends in a slash leads to the level below it.

import { bytesOfEscaped, fromBase64, keyText, toBase64 } from "./bytes.js";
import { call } from "./calls.js";
import { make } from "./dom.js";
import { bytes, count } from "./format.js";
import { addressOf } from "./keys.js";
import { pagedTable } from "./table.js";

const maxShown = 200;
const slash = 47;
const deadlineMs = 120000;

/** @param rest what the address says behind "space". */
export async function loadUsage(signal, [under = ""] = []) {
  const prefix = bytesOfEscaped(decodeURIComponent(under));
  const { largest = [], total = {} } = await call("veche/members/usage", { prefix: toBase64(prefix), limit: maxShown }, signal, { deadlineMs })
    .catch(error => { throw error.isDenied ? new Error("Only a user with the role root sees what takes the space.") : error; });
  const sizesOf = ({ keys = 0, current_bytes = 0, history_bytes = 0 }) => [count(Number(keys)), bytes(Number(current_bytes)), bytes(Number(history_bytes))];
  const linkTo = name => make("a", {
    href: name.at(-1) === slash && name.length > prefix.length ? `#space/${encodeURIComponent(keyText(name))}` : addressOf({ name, isDirectory: false }),
  }, keyText(name));
  const table = await pagedTable({
    headings: ["Prefix", "Keys", "Current", "History"], items: largest, nameOf: group => linkTo(fromBase64(group.prefix)), cellsOf: async group => sizesOf(group), signal,
  });
  const [keys, current, history] = sizesOf(total);
  return [make("section", { class: "panel" },
    make("h2", { class: prefix.length > 0 ? "bytes" : undefined }, keyText(prefix) || "All keys"),
    make("p", { class: "muted" }, `${keys} keys take ${current} of the quota, and their history ${history}. A compaction frees the history.`),
    table)];
}

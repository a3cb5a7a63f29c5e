// Reads the keys below a prefix: one level of the tree, their number, or all of them page by page.

import { areEqual, endOf, fromBase64, successorOf, toBase64 } from "./bytes.js";
import { readRange, readableParts } from "./ranges.js";

const levelKeys = 100;
const maxLevelRequests = 50;
const slash = 0x2f;

/** The entry right below a prefix that a key is, or lies in. */
export function entryOf(prefix, key) {
  const end = key.indexOf(slash, prefix.length);
  return { name: end < 0 ? key : key.slice(0, end + 1), isDirectory: end >= 0 };
}

/**
 * What is right below a prefix, from a key on. A directory is skipped as soon as it is known to exist, so its keys are not transferred.
 * @returns the entries, each a directory or a key, and where the next ones begin; null when these were the last.
 */
export async function list(prefix, from = prefix) {
  const entries = [];
  for (let asked = 0; asked < maxLevelRequests && entries.length < levelKeys; asked++) {
    const [part, nextPart] = readableParts(prefix, from);
    if (!part) return { entries, next: null };
    const { kvs = [], more } = await readRange({ ...part, limit: String(levelKeys), keys_only: true });
    for (const kv of kvs) {
      const entry = entryOf(prefix, fromBase64(kv.key));
      const last = entries.at(-1);
      if (!last?.isDirectory || !areEqual(last.name, entry.name)) entries.push(entry);
    }
    if (!more && !nextPart) return { entries, next: null };
    const last = entries.at(-1);
    from = kvs.length === 0 ? fromBase64(nextPart.key) : last.isDirectory ? endOf(last.name) : successorOf(last.name);
  }
  return { entries, next: from };
}

export async function countKeys(prefix, signal) {
  let total = 0;
  for (const part of readableParts(prefix)) total += Number((await readRange({ ...part, count_only: true }, signal)).count ?? 0);
  return total;
}

/** Yields all keys below a prefix in pages, all at the revision of the first page. `options` are fields of the request: its limit, at least. */
export async function* scan(prefix, options, signal) {
  let revision;
  for (const part of readableParts(prefix)) {
    for (let { key } = part; key;) {
      const { header, kvs = [], more } = await readRange({ ...part, ...options, key, revision }, signal);
      revision ??= header.revision;
      yield { kvs, revision };
      key = more && toBase64(successorOf(fromBase64(kvs.at(-1).key)));
    }
  }
}

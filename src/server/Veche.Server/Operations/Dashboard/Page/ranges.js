// The ranges of keys that the user may read. A request that reaches beyond them is refused as a whole, so every read of a prefix is cut to them.

import { call } from "./calls.js";
import { areEqual, compare, endOf, fromBase64, keyText, successorOf, toBase64 } from "./bytes.js";
import { session } from "./session.js";

/** A range is from `start` up to `end`, which it excludes. An end of null is the end of all keys. */
const everything = [{ start: new Uint8Array(), end: null }];

let readable = everything;
let writable = everything;
let isRoot = true;
let isLocal = false;

const isBefore = (key, end) => end === null || compare(key, end) < 0;

/** The range that a permission covers. As in requests, an empty end means one key, and the end \0 means all keys from the start on. */
export function rangeOfPermission(permission) {
  const [start, end] = [fromBase64(permission.key), fromBase64(permission.range_end)];
  if (end.length === 0) return { start, end: successorOf(start) };
  return { start: areEqual(start, [0]) ? new Uint8Array() : start, end: areEqual(end, [0]) ? null : end };
}

export function rangeText({ start, end }) {
  if (end === null) return start.length === 0 ? "all keys" : `from ${keyText(start)} on`;
  if (areEqual(end, successorOf(start))) return `key ${keyText(start)}`;
  return areEqual(end, endOf(start) ?? []) ? `prefix ${keyText(start)}` : `from ${keyText(start)} to before ${keyText(end)}`;
}

function merge(ranges) {
  const merged = [];
  for (const range of ranges.toSorted((one, other) => compare(one.start, other.start))) {
    const last = merged.at(-1);
    if (!last || last.end !== null && compare(last.end, range.start) < 0) merged.push({ ...range });
    else if (last.end !== null && isBefore(last.end, range.end)) last.end = range.end;
  }
  return merged;
}

/** Reads the user's permissions. @returns the readable ranges, or null when all keys are readable. */
export async function loadReadableRanges() {
  // Roles cannot be read without a majority, so the last known ranges stay.
  if (!session.token || !isLocal) {
    const permissions = session.token ? await permissionsOf(session.user) : null;
    const rangesWithout = kind => permissions ? merge(permissions.filter(({ permType = "READ" }) => permType !== kind).map(rangeOfPermission)) : everything;
    [isRoot, readable, writable] = [!permissions, rangesWithout("WRITE"), rangesWithout("READ")];
  }
  return readable[0]?.start.length === 0 && readable[0].end === null ? null : readable;
}

/** Null for a user who may do everything. */
async function permissionsOf(name) {
  if (!(await call("auth/status")).enabled) return null;
  const { roles = [] } = await call("auth/user/get", { name });
  if (roles.includes("root")) return null;
  return (await Promise.all(roles.map(role => call("auth/role/get", { role })))).flatMap(({ perm = [] }) => perm);
}

/** By the permissions that were last read. The member judges each request all the same. */
export const mayAdminister = () => isRoot;

/** Whether the user may write this key, or without one, any key. */
export const mayWrite = key => writable.some(({ start, end }) => !key || compare(start, key) <= 0 && isBefore(key, end));

/** The readable parts of a prefix from a key on, in order, each as the fields of a request. */
export function readableParts(prefix, from = prefix) {
  const prefixEnd = endOf(prefix);
  return readable
    .map(({ start, end }) => ({ start: compare(start, from) > 0 ? start : from, end: end !== null && isBefore(end, prefixEnd) ? end : prefixEnd }))
    .filter(({ start, end }) => isBefore(start, end))
    .map(({ start, end }) => ({ key: toBase64(start.length > 0 ? start : [0]), range_end: toBase64(end ?? [0]) }));
}

/** A standby, a learner, and a member without a leader serve only serializable reads. */
export function readLocally(isOn) {
  isLocal = isOn;
}

export const readRange = (request, signal) => call("kv/range", { ...request, serializable: isLocal }, signal);

// The ranges of keys that the user may read. A request that reaches beyond them is refused as a whole, so every read of a prefix is cut to them.

import { call } from "./calls.js";
import { areEqual, compare, endOf, fromBase64, keyText, successorOf, toBase64 } from "./bytes.js";
import { session } from "./session.js";

/** A range is from `start` up to `end`, which it excludes. An end of null is the end of all keys. */
const everything = [{ start: new Uint8Array(), end: null }];

let readable = everything;
let writable = everything;
let isLocal = false;

/** Null until the user's roles are read. */
let isRoot = null;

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

/** The permissions of one user say nothing about the next. */
export function forgetPermissions() {
  [isRoot, readable, writable] = [null, everything, everything];
}

/** Null for a user who may do everything. */
async function permissionsOf(name) {
  if (!(await call("auth/status")).enabled) return null;
  const { roles = [] } = await call("auth/user/get", { name });
  if (roles.includes("root")) return null;
  return (await Promise.all(roles.map(role => call("auth/role/get", { role })))).flatMap(({ perm = [] }) => perm);
}

/** By the permissions that were last read; the user root always has the role. The member judges each request all the same. */
export const mayAdminister = () => (isRoot ?? session.user === "root") && !session.isLocal;

/** A local login cannot read roles, and an operator needs a snapshot most during an outage. So it is offered unless the user is known to lack the role. */
export const mayTakeSnapshot = () => isRoot ?? true;

const covers = (ranges, key) => ranges.some(({ start, end }) => !key || compare(start, key) <= 0 && isBefore(key, end));

export const mayRead = key => covers(readable, key);

/** Why the user cannot write this key here, or without one, any key; null when the user can. */
export function whyReadOnly(key) {
  if (isLocal || session.isLocal) return "Read-only: see the notice above.";
  return covers(writable, key) ? null : "Read-only: your roles do not let you write this key.";
}

export const mayWrite = key => whyReadOnly(key) === null;

/** The readable parts of a prefix from a key on, in order, each as the fields of a request. */
export function readableParts(prefix, from = prefix) {
  const prefixEnd = endOf(prefix);
  return readable
    .map(({ start, end }) => ({ start: compare(start, from) > 0 ? start : from, end: end !== null && isBefore(end, prefixEnd) ? end : prefixEnd }))
    .filter(({ start, end }) => isBefore(start, end))
    .map(({ start, end }) => ({ key: toBase64(start.length > 0 ? start : [0]), range_end: toBase64(end ?? [0]) }));
}

/** A standby, a learner, and a member without a leader serve only serializable reads. @returns whether this is a change. */
export function readLocally(isOn) {
  const isChange = isOn !== isLocal;
  isLocal = isOn;
  return isChange;
}

export const readRange = (request, signal) => call("kv/range", { ...request, serializable: isLocal }, signal);

// The leases, with their remaining time and their keys.

import { fromBase64, keyText } from "./bytes.js";
import { call } from "./calls.js";
import { make } from "./dom.js";
import { count, many } from "./format.js";
import { addressOf } from "./keys.js";
import { pagedTable } from "./table.js";

const maxKeysShown = 5;

function keyList(keys) {
  if (keys.length === 0) return make("span", { class: "muted" }, "none");
  const links = keys.slice(0, maxKeysShown).map(fromBase64)
    .map(name => make("li", {}, make("a", { class: "bytes", href: addressOf({ name, isDirectory: false }) }, keyText(name))));
  return make("ul", {}, ...links, keys.length > maxKeysShown ? make("li", { class: "muted" }, `and ${count(keys.length - maxKeysShown)} more`) : null);
}

export async function loadLeases(signal) {
  const { leases = [] } = await call("lease/leases", {}, signal).catch(error => {
    throw error.isDenied ? new Error("Listing leases needs permission to read all keys that have one.") : error;
  });
  const table = await pagedTable({
    headings: ["Lease", "Remaining", "Granted TTL", "Keys"],
    items: leases,
    nameOf: ({ ID }) => BigInt.asUintN(64, BigInt(ID)).toString(16),
    cellsOf: async ({ ID }) => {
      const { TTL = 0, grantedTTL, keys = [] } = await call("lease/timetolive", { ID, keys: true }, signal);
      return Number(TTL) < 0 ? ["expired or revoked"] : [`${count(Number(TTL))} s`, `${count(Number(grantedTTL))} s`, keyList(keys)];
    },
    signal,
  });
  return [make("section", { class: "panel" }, make("h2", {}, many(leases.length, "lease")), table)];
}

// The busiest clients and prefixes of the whole cluster.

import { fromBase64, keyText } from "./bytes.js";
import { call } from "./calls.js";
import { make } from "./dom.js";
import { bytes, count, rough } from "./format.js";
import { pagedTable } from "./table.js";

const maxShown = 20;
const windowSeconds = 5;
const orders = ["calls", "bytes", "watches", "refusals"];

const perSecond = (sum = 0) => Number(sum) / windowSeconds;
const cellsOf = async row => [
  rough(perSecond(row.calls)), bytes(perSecond(row.received_bytes)), bytes(perSecond(row.sent_bytes)), count(Number(row.watches ?? 0)), rough(perSecond(row.refusals)),
];
const clientOf = ({ client: { user, certificate, address } }) =>
  [user && `user ${user}`, certificate && `certificate ${certificate}`, address].filter(Boolean).join(", ");
const prefixOf = ({ prefix }) => prefix ? keyText(fromBase64(prefix)) : "(no slash)";

/** @param rest what the address says behind "load". */
export async function loadTop(signal, [wanted] = []) {
  const sort = orders.includes(wanted) ? wanted : orders[0];
  const { clients = [], prefixes = [], missing = [] } = await call("veche/accounting/top", { sort, limit: maxShown }, signal)
    .catch(error => { throw error.isDenied ? new Error("Only a user with the role root sees the busiest clients.") : error; });
  const panel = async (title, heading, items, nameOf) => make("section", { class: "panel" },
    make("h2", {}, title),
    items.length === 0 ? make("p", { class: "muted" }, "None.") : null,
    await pagedTable({ headings: [heading, "Calls/s", "In/s", "Out/s", "Watches", "Refusals/s"], items, nameOf, cellsOf, signal }));
  return [
    make("div", { class: "bar" }, make("span", { class: "muted" }, `All members, last ${windowSeconds} seconds. Sort by`),
      ...orders.map(order => order === sort ? make("b", {}, order) : make("a", { href: `#load/${order}` }, order))),
    ...missing.length > 0 ? [make("p", { class: "notice bad" }, `Not counted: ${missing.join(", ")} (no answer).`)] : [],
    await panel("Busiest clients", "Client", clients, clientOf),
    await panel("Busiest prefixes", "Prefix", prefixes, prefixOf),
  ];
}

// The table of the members. Rows stay as long as their members do, so that a button is not pulled away from under a finger.

import { make, say, find } from "./dom.js";
import { bytes, count, time } from "./format.js";
import { healthOf } from "./health.js";
import { lagOf } from "./lag.js";
import { dashboardOf } from "./links.js";
import { mayAdminister } from "./ranges.js";

const rows = new Map();

export const roleOf = (history, member) =>
  member.id === history.cluster.leader ? "leader"
  : member.view.is_witness ? "witness"
  : member.view.is_learner ? "learner"
  : member.now?.leader ? "follower" : "voter";

function cell(label, isNumber, isWide) {
  const value = make("span");
  const detail = make("small");
  return { value, detail, element: make("td", { "data-label": label, class: `${isNumber ? "number" : ""} ${isWide ? "wide" : ""}`.trim() || undefined }, value, detail) };
}

function makeRow(id, actions) {
  const row = {
    name: make("a", { class: "name" }), role: make("span", { class: "role" }), urls: make("small"),
    health: cell("Health", false, true), lag: cell("Lag", true), data: cell("Data", true), disk: cell("Free disk", true),
    memory: cell("Memory", true), version: cell("Version", true),
    lead: make("button", { class: "quiet", onclick: () => actions.lead(id) }, "Make leader…"),
    replace: make("button", { class: "quiet", onclick: () => actions.replace(id) }, "Replace…"),
  };
  row.element = make("tr", { "data-member": id }, make("td", {}, row.name, row.role, row.urls),
    row.health.element, row.lag.element, row.data.element, row.disk.element, row.memory.element, row.version.element, make("td", {}, row.lead, row.replace));
  return row;
}

function fill(part, value, detail = "") {
  say(part.value, value);
  say(part.detail, detail);
}

/** When the first of a member's certificates expires; empty without TLS. */
function expiryOf(member) {
  const ends = (member.now?.certificates ?? []).map(certificate => Number(certificate.not_after_ms)).filter(end => end > 0);
  return ends.length > 0 ? `certificate expiry: ${new Date(Math.min(...ends)).toISOString().slice(0, 10)}` : "";
}

export function showMembers(history, actions) {
  const body = find("#members tbody");
  const mayAct = mayAdminister() && !history.staleReason && !history.isSelfLimited;
  for (const [id, row] of rows) {
    if (!history.members.has(id)) {
      row.element.remove();
      rows.delete(id);
    }
  }
  for (const member of history.members.values()) {
    let row = rows.get(member.id);
    if (!row) {
      row = makeRow(member.id, actions);
      rows.set(member.id, row);
      body.append(row.element);
    }
    const role = roleOf(history, member);
    const { now } = member;
    say(row.name, member.name);
    if (member !== history.self && dashboardOf(member)) row.name.href = dashboardOf(member);
    else row.name.removeAttribute("href");
    say(row.role, role);
    row.role.dataset.role = role;
    say(row.urls, [member.urls.join(", "), member.view.zone && `zone ${member.view.zone}`].filter(Boolean).join(" · "));
    const [state, words] = healthOf(history, member);
    fill(row.health, words, expiryOf(member));
    row.health.value.className = "health";
    row.health.value.dataset.state = state;
    if (!now) {
      for (const part of [row.lag, row.data, row.disk, row.memory, row.version]) fill(part, "–");
    } else {
      const lag = history.leader?.now && role !== "leader" ? lagOf(history.leader, member) : null;
      fill(row.lag, lag ? lag.entries === 0 ? "0" : `${count(lag.entries)} ${lag.entries === 1 ? "entry" : "entries"}` : "–", lag ? time(lag.ms) : "");
      fill(row.data, bytes(now.data_bytes), now.quota_bytes ? `of ${bytes(now.quota_bytes)}` : "");
      fill(row.disk, now.free_disk_bytes ? bytes(now.free_disk_bytes) : "–", now.free_disk_bytes ? "" : "in memory");
      fill(row.memory, bytes(now.memory_bytes));
      fill(row.version, now.version, `etcd ${now.etcd_version}`);
    }
    row.lead.hidden = !mayAct || role !== "follower" || !member.view.priority || !now || !history.leader;
    row.replace.hidden = !mayAct || role === "learner";
  }
}

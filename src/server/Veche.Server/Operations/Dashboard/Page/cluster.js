// The page of the cluster: how it is, in a line, in numbers, member by member, and over the last hour.

import { make, say, find } from "./dom.js";
import { ago, at, count, many, rough, timeOf, bytesOf } from "./format.js";
import { Charts } from "./charts.js";
import { showArchive } from "./archive.js";
import { electionsOf, headline, noticesOf } from "./health.js";
import { showMembers } from "./members.js";
import { mayTakeSnapshot } from "./ranges.js";
import { showStandby } from "./standby.js";

/** The newest sample of each member, if it is new. */
function newest(history) {
  return [...history.members.values()].filter(member => member.now && member.samples.length > 0).map(member => member.samples.at(-1));
}

function totals(history) {
  const samples = newest(history);
  const rate = name => samples.reduce((sum, sample) => sum + sample[name] * 1000 / Math.max(1, sample.span_ms), 0);
  const slowest = (calls, name) => {
    const times = samples.filter(sample => sample[calls] > 0).map(sample => sample[name] / 1000);
    return times.length > 0 ? timeOf(Math.max(...times)) : ["–"];
  };
  const withData = [...history.members.values()].filter(member => member.now && !member.view.is_witness);
  const here = history.leader?.now ?? withData[0]?.now;
  const seen = electionsOf(history);
  return [
    ["Writes per second", [rough(rate("writes"))]],
    ["Reads per second", [rough(rate("reads"))]],
    ["Writes, p99", slowest("writes", "write_p99_us")],
    ["Reads, p99", slowest("reads", "read_p99_us")],
    ["Keys", [here ? rough(here.keys) : "–"]],
    ["Data in the quota", here ? bytesOf(here.data_bytes) : ["–"]],
    ["Leases", [here ? rough(here.leases) : "–"]],
    ["Elections in 1 h", [count(seen.reduce((sum, sample) => sum + sample.elections, 0)), seen.length > 0 ? ago(history.nowMs - seen.at(-1).at_ms) : ""]],
  ];
}

export class ClusterPage {
  tiles = [];

  constructor(actions) {
    this.actions = actions;
    find("#snapshot").addEventListener("click", () => actions.snapshot());
    find("#whose").addEventListener("change", () => this.charts?.show(this.history, find("#whose").value));
  }

  show(history) {
    this.history = history;
    const [state, words] = headline(history);
    say(find("#condition"), words);
    find("#condition").dataset.state = state;
    find("#snapshot").hidden = !mayTakeSnapshot() || Boolean(history.self?.view.is_witness);
    find("#snapshot").disabled = Boolean(history.staleReason) || !history.self?.now;
    find("#cluster").toggleAttribute("data-empty", !history.nowMs);
    if (!history.nowMs) {
      say(find("#facts"), "");
      showMembers(history, this.actions);
      return;
    }
    const members = [...history.members.values()];
    const spare = history.mayFail;
    say(find("#facts"), history.staleReason ? `Last seen at ${at(history.seenAtMs)}` : [
      history.leader && `${history.leader.name} leads in term ${count(history.leader.now?.term ?? 0)}`,
      members.length === 1 ? "it is the only member" : `${members.filter(member => member.isThere).length} of ${many(members.length, "member")} reachable`,
      members.length > 1 && history.leader && (spare > 0 ? `${spare} more may fail` : spare === 0 ? "one more failure stops all writes" : null),
      history.cluster.autopilot && `autopilot is ${history.cluster.autopilot.activity}`,
    ].filter(Boolean).join(" · "));
    this.showNotices(history);
    this.showTotals(totals(history));
    showMembers(history, this.actions);
    showStandby(history);
    showArchive(history);
    this.showWhose(members);

    // Members are looked at more often than they sample themselves.
    const sampled = members.map(member => `${member.id} ${member.samples.at(-1)?.at_ms}`).join();
    if (this.sampled !== sampled) {
      this.sampled = sampled;
      this.charts ??= new Charts();
      this.charts.show(history, find("#whose").value);
    }
  }

  showNotices(history) {
    const notices = noticesOf(history);
    const list = find("#notices");
    if (list.dataset.shown !== notices.join("\n")) {
      list.dataset.shown = notices.join("\n");
      list.replaceChildren(...notices.map(([state, text]) => make("li", { class: `notice ${state}` }, text)));
    }
  }

  showTotals(values) {
    if (this.tiles.length === 0) {
      this.tiles = values.map(() => ({ label: make("span"), value: document.createTextNode(""), unit: make("small") }));
      find("#totals").append(...this.tiles.map(tile => make("div", {}, make("strong", {}, tile.value, tile.unit), tile.label)));
    }
    values.forEach(([label, [value, unit = ""]], i) => {
      say(this.tiles[i].label, label);
      say(this.tiles[i].value, value);
      say(this.tiles[i].unit, unit);
    });
  }

  showWhose(members) {
    const select = find("#whose");
    const ids = members.map(member => member.id).join();
    if (select.dataset.ids !== ids) {
      const chosen = select.value;
      select.dataset.ids = ids;
      select.replaceChildren(make("option", { value: "" }, "all members"), ...members.map(member => make("option", { value: member.id }, member.name)));
      select.value = members.some(member => member.id === chosen) ? chosen : "";
    }
  }
}

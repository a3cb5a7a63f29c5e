// What the members say of themselves: now, and over the last hour.

import { call } from "./calls.js";

export const stepMs = 5000;
export const hourMs = 3600000;

/** Fewer would be a few points with much room between them. */
const leastMs = 300000;

/** 64-bit numbers come as texts, and what is 0 does not come at all. */
const number = value => Number(value ?? 0);

const names = {
  sample: ["at_ms", "span_ms", "writes", "write_p50_us", "write_p99_us", "reads", "read_p50_us", "read_p99_us", "elections", "committed", "applied", "data_bytes", "free_disk_bytes",
    "memory_bytes", "leases", "watches", "alarms"],
  now: ["at_ms", "term", "committed", "applied", "data_bytes", "quota_bytes", "free_disk_bytes", "memory_bytes", "keys", "leases", "watches", "election_timeout_ms"],
  archive: ["through", "at_ms", "gaps", "missing_timelines"],
};

const numbers = (message, names) => Object.fromEntries(names.map(name => [name, number(message[name])]));

/** m2 comes before m10. */
const order = new Intl.Collator("en", { numeric: true });

/** A clock that is off by less is taken for the time on the way. */
const sameClockMs = 1500;

export class ClusterHistory {
  /** All members by id, in the order of their names. */
  members = new Map();
  cluster = {};
  alarms = [];
  nowMs = 0;
  mayFail = 0;

  /** When the last overview arrived, by the browser's clock. */
  seenAtMs = 0;

  /** Why the above may no longer be true; null while it is fresh. */
  staleReason = "waiting for the first answer";

  async refresh(deadlineMs) {
    const heard = [...this.members.values()].filter(member => member.now && member.samples.length > 0).map(member => member.samples.at(-1).at_ms);
    const isComplete = heard.length > 0 && heard.length === [...this.members.values()].filter(member => member.now).length;
    const reply = await call("veche/members/overview", { since_ms: String(isComplete ? Math.min(...heard) : 0) }, undefined, { deadlineMs });
    this.take(reply);
  }

  take(reply) {
    this.cluster = reply.cluster;
    this.alarms = reply.alarms ?? [];
    this.nowMs = number(reply.now_ms);
    this.mayFail = number(reply.may_fail);
    this.seenAtMs = Date.now();
    this.staleReason = null;
    const before = this.members;
    this.members = new Map();
    const views = new Map(reply.cluster.members.map(view => [view.id, view]));
    for (const report of reply.members.toSorted((one, other) => order.compare(views.get(one.id)?.name ?? "", views.get(other.id)?.name ?? ""))) {
      const view = views.get(report.id) ?? {};
      const samples = before.get(report.id)?.samples ?? [];
      const last = samples.at(-1)?.at_ms ?? 0;
      samples.push(...(report.samples ?? []).map(sample => numbers(sample, names.sample)).filter(sample => sample.at_ms > last));
      const now = report.now && { ...numbers(report.now, names.now), leader: report.now.leader, trouble: report.now.trouble, version: report.now.version, etcd_version: report.now.etcd_version };
      if (now) Object.assign(now, { warnings: report.now.warnings ?? [], certificates: report.now.certificates ?? [] });
      if (report.now?.archive) now.archive = { ...numbers(report.now.archive, names.archive), trouble: report.now.archive.trouble };
      const off = now ? this.nowMs - now.at_ms : 0;
      this.members.set(report.id, {
        id: report.id,
        name: view.name || `member ${BigInt(report.id).toString(16)}`,
        view,
        urls: report.client_urls ?? [],
        peerUrls: report.peer_urls ?? [],
        silence: report.silence,
        isThere: !report.is_unreachable,
        now,
        clockOffMs: Math.abs(off) > sameClockMs ? off : 0,
        samples: samples.filter(sample => sample.at_ms > (now?.at_ms ?? this.nowMs) - hourMs - stepMs),
      });
    }
  }

  get self() { return this.members.get(this.cluster.self); }

  /** A learner or a witness refuses most calls. */
  get isSelfLimited() { return Boolean(this.self?.view.is_learner || this.self?.view.is_witness); }

  get leader() { return this.members.get(this.cluster.leader); }

  /**
   * The moments that charts show, in milliseconds: an hour, or less where nobody remembers more. They end where every member has sampled itself, so that no sum
   * lacks one of them.
   */
  get times() {
    const sampled = [...this.members.values()].filter(member => member.samples.length > 0);
    const newest = sampled.map(member => member.samples.at(-1).at_ms + member.clockOffMs).filter(moment => moment > this.nowMs - 3 * stepMs);
    const end = Math.floor(Math.min(this.nowMs, ...newest) / stepMs) * stepMs;
    const oldest = Math.min(...sampled.map(member => member.samples[0].at_ms + member.clockOffMs));
    const span = Math.ceil(Math.min(hourMs, Math.max(leastMs, end - oldest)) / stepMs);
    return Array.from({ length: span + 1 }, (_, i) => end - (span - i) * stepMs);
  }

  /** What a member's samples say at each of the moments; null where there is none. A sample speaks for the time since the one before it. */
  along(times, member, value) {
    const line = new Array(times.length).fill(null);
    for (const sample of member.samples) {
      const to = sample.at_ms + member.clockOffMs;
      for (let i = Math.floor((to - times[0]) / stepMs); i >= 0 && times[i] > to - sample.span_ms; i--) {
        if (i < times.length) line[i] = value(sample, times[i]);
      }
    }
    return line;
  }
}

// The verdicts. Each is a state (good, warn, bad or unknown) and a text. Only what the latest poll has just shown can be good.

import { archiveOf } from "./archive.js";
import { count, many, time } from "./format.js";
import { clusterRoleOf, lagText } from "./standby.js";

/** The thresholds of the alerts in deploy/prometheus. */
const maxLagEntries = 10000;
const maxElectionsPerHour = 2;
const maxWriteMs = 1000;

const invalidCertificate = ["EXPIRED", "NOT_YET_VALID"];
const roleTrouble = { copying: "Copying the source: no keys are served yet", standby: "The standby does not follow", fenced: "Fenced: writes are refused" };
const names = new Intl.ListFormat("en");

const nameOfSelf = history => history.self?.name ?? "this member";

function reachesQuorum(history) {
  const voters = [...history.members.values()].filter(member => !member.view.is_learner && member.isThere);
  return voters.length >= history.cluster.quorums.commit;
}

/** What needs attention at a member that serves. */
function warningsOf(history, member) {
  if (!member.now) return member.view.name ? [] : ["it was added, and has not started yet"];
  const lag = (history.leader?.now?.committed ?? 0) - member.now.applied;
  const writeMs = (member.samples.at(-1)?.write_p99_us ?? 0) / 1000;
  return [
    ...member.now.warnings,
    ...member.now.certificates.filter(({ state }) => !invalidCertificate.includes(state)).map(({ problem }) => problem),
    lag > maxLagEntries && `it is ${count(lag)} entries behind the leader`,
    writeMs > maxWriteMs && `writes are slow: p99 is ${time(writeMs)}`,
  ].filter(Boolean);
}

export function healthOf(history, member) {
  if (history.staleReason) return ["unknown", "unknown"];
  if (!member.now && !member.view.name) return ["warn", "not started"];
  if (!member.isThere) return ["bad", `unknown: ${nameOfSelf(history)} cannot reach it`];
  if (!member.now) return ["unknown", `unknown: ${member.silence}`];
  const alarm = history.alarms.find(alarm => alarm.member === member.id);
  if (alarm) return ["bad", alarm.kind === "NOSPACE" ? "alarm NOSPACE: its quota is used up" : `alarm ${alarm.kind}`];
  const trouble = member.now.trouble ?? member.now.certificates.find(({ state }) => invalidCertificate.includes(state))?.problem;
  if (trouble) return ["bad", trouble];
  if (!reachesQuorum(history)) return ["unknown", "unknown: no quorum is reachable"];
  if (history.cluster.role_problem) return ["warn", clusterRoleOf(history) === "standby" ? "not following" : clusterRoleOf(history)];
  const warnings = warningsOf(history, member);
  return warnings.length > 0 ? ["warn", many(warnings.length, "warning")] : ["good", "healthy"];
}

/** The elections of the last hour, by the member that has seen the most. */
export function electionsOf(history) {
  const seen = [...history.members.values()].map(member => member.samples.filter(sample => sample.elections > 0));
  return seen.reduce((longest, one) => one.length > longest.length ? one : longest, []);
}

function alarmText(history, alarm) {
  const name = history.members.get(alarm.member)?.name ?? "a removed member";
  return alarm.kind === "NOSPACE"
    ? `Alarm NOSPACE at ${name}: the data reached its quota. Delete keys or compact, defragment, then run: veche alarm disarm`
    : `Alarm ${alarm.kind} at ${name}: its data differs from the other members'.`;
}

/** Everything that needs attention, each as a verdict. */
export function noticesOf(history) {
  if (history.staleReason) return [];
  const members = [...history.members.values()];
  const elections = electionsOf(history).length;
  const archive = archiveOf(history);
  const { autopilot } = history.cluster;
  const witnessStandsIn = history.leader && members.some(member => member.view.is_witness && member.isThere)
    && members.some(member => !member.view.is_witness && !member.view.is_learner && !member.isThere);
  return [
    history.cluster.condition && ["bad", `${nameOfSelf(history)}: ${history.cluster.condition}`],
    history.cluster.role_problem && ["bad", history.cluster.role_problem],
    autopilot && autopilot.activity !== "idle" && ["warn", `Autopilot is ${autopilot.activity}: ${autopilot.detail}`],
    clusterRoleOf(history) === "primary" && history.cluster.standby?.problem && [history.cluster.standby.is_broken ? "bad" : "warn", history.cluster.standby.problem],
    ...history.alarms.map(alarm => ["bad", alarmText(history, alarm)]),
    ...members.flatMap(member => warningsOf(history, member).map(warning => ["warn", `${member.name}: ${warning}`])),
    witnessStandsIn && ["warn", "A witness votes in place of a member with data, so new writes may be on one disk only."],
    elections > maxElectionsPerHour && ["warn", `There were ${count(elections)} elections in the last hour.`],
    archive && archive[0] !== "good" && [archive[0] === "bad" ? "bad" : "warn", `Archive: ${archive[1]}`],
  ].filter(Boolean);
}

/** The verdict on the cluster. */
export function headline(history) {
  if (history.staleReason) return ["unknown", `Unknown: ${history.staleReason}`];
  const members = [...history.members.values()];
  const named = (some, one, several) => `${names.format(some.map(member => member.name))} ${some.length === 1 ? one : several}`;
  const inState = state => members.filter(member => healthOf(history, member)[0] === state);
  if (!reachesQuorum(history)) return ["bad", `No quorum: ${nameOfSelf(history)} reaches too few members to write`];
  if (!history.leader) return ["bad", `No leader at ${nameOfSelf(history)}: it cannot write`];
  // A follower's condition may be its own fault.
  const leaderIsWell = history.leader !== history.self && history.leader.now && !history.leader.now.trouble;
  if (history.cluster.condition && !leaderIsWell) return ["bad", `${history.leader.name} leads, but writes are stalled`];
  if (history.alarms.some(alarm => alarm.kind === "NOSPACE")) return ["bad", "The quota is used up: only reads and deletes work"];
  if (history.alarms.length > 0) return ["bad", "Data differs between members"];
  if (history.cluster.role_problem) return [clusterRoleOf(history) === "copying" ? "warn" : "bad", roleTrouble[clusterRoleOf(history)]];
  if (history.cluster.standby?.is_broken) return ["bad", "Serving, but a standby does not follow"];
  const [unhealthy, unknown] = [inState("bad"), inState("unknown")];
  if (unhealthy.length > 0) {
    const problem = unhealthy.every(member => !member.isThere) ? "unreachable" : "not healthy";
    return [history.mayFail < 0 ? "bad" : "warn", `${named(unhealthy, "is", "are")} ${problem}`];
  }
  if (unknown.length > 0) return ["unknown", `Unknown: ${named(unknown, "reports", "report")} no measurements`];
  const notices = noticesOf(history);
  const isStandby = clusterRoleOf(history) === "standby";
  if (notices.length > 0) return ["warn", `${isStandby ? "Following" : "Serving"}, with ${many(notices.length, "warning")}`];
  return ["good", isStandby ? `Healthy standby, ${lagText(history)}` : "Healthy"];
}

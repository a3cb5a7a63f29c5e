// The cluster's role: whom it follows and how far it is behind, or who follows it. The member has judged; this only shows.

import { find, say } from "./dom.js";
import { bytes, many, time } from "./format.js";

const kinds = { KIND_ETCD: "etcd cluster", KIND_ARCHIVE: "the archive of cluster" };

const describe = cluster => `${kinds[cluster.kind] ?? "cluster"} ${BigInt(cluster.cluster_id ?? 0).toString(16)} at ${(cluster.endpoints ?? []).join(", ")}`;

/** primary, copying, standby or fenced. */
export const clusterRoleOf = history => history.cluster.role ?? "primary";

export function lagText(history) {
  const lag = history.cluster.standby?.lag;
  if (!lag) return "lag unknown";
  const revisions = many(Number(lag.revisions ?? 0), "revision");
  if (history.cluster.role_problem) return `${revisions} behind at the last contact, ${time(Number(lag.contact_ms ?? 0))} ago`;
  return lag.age_ms === undefined ? `${revisions} behind, age unknown` : `${revisions} and ${time(Number(lag.age_ms))} behind`;
}

/** A state and a text; null for a cluster that neither follows nor is followed. */
function standbyOf(history) {
  const { state = {}, copy, problem, is_broken: isBroken } = history.cluster.standby ?? {};
  const isPrimary = clusterRoleOf(history) === "primary";
  if (isPrimary && !state.standbys) return null;
  if (history.staleReason) return ["unknown", "Unknown"];
  if (isPrimary) return [isBroken ? "bad" : problem ? "warn" : "good", `This is the primary. Its standbys: ${state.standbys.map(describe).join("; ")}`];
  if (!state.source) return ["bad", "This cluster is fenced, and follows no other"];
  const progress = copy ? `${bytes(Number(copy.downloaded_bytes ?? 0))} downloaded, ${bytes(Number(copy.loaded_bytes ?? 0))} loaded` : lagText(history);
  return [history.cluster.role_problem ? "bad" : "good", `Source: ${describe(state.source)} · ${progress}`];
}

export function showStandby(history) {
  const found = standbyOf(history);
  find("#standby").hidden = !found;
  if (!found) return;
  const [state, words] = found;
  say(find("#standby p"), words);
  find("#standby p").dataset.state = state;
}

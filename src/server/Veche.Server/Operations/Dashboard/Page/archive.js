// How far the archive is: what would be lost with the cluster.

import { find, say } from "./dom.js";
import { at, many, time } from "./format.js";

/** As the alert VecheArchiveStale has it. */
const staleMs = 300000;

/** A state and words; null where no member writes an archive. */
export function archiveOf(history) {
  const members = [...history.members.values()].filter(member => member.now?.archive);
  if (members.length === 0) return null;
  if (history.staleReason) return ["unknown", "Unknown"];
  const apart = members.find(member => member.now.archive.missing_timelines > 0);
  if (apart) return ["bad", `The members do not share one archive: the archive of ${apart.name} lacks what others wrote`];
  const newest = members.reduce((one, other) => other.now.archive.through > one.now.archive.through ? other : one).now.archive;
  const missing = Math.max(0, ...members.map(member => member.now.applied)) - newest.through;
  const behindMs = missing > 0 ? history.nowMs - newest.at_ms : 0;
  const trouble = members.find(member => member.now.archive.trouble);
  const gaps = members.reduce((sum, member) => sum + member.now.archive.gaps, 0);
  const words = newest.through === 0 ? ["Nothing is known to be archived yet"]
    : [`Archived through ${at(newest.at_ms)}`, behindMs > staleMs && `${many(missing, "entry", "entries")} of the last ${time(behindMs)} would be lost with the cluster`];
  if (trouble) words.push(`${trouble.name} cannot write it: ${trouble.now.archive.trouble}`);
  if (gaps > 0) words.push(`${many(gaps, "gap")} since the members started, in which no state can be restored`);
  const isStale = newest.through > 0 && behindMs > staleMs;
  const state = isStale ? "bad" : trouble || gaps > 0 ? "warn" : newest.through === 0 ? "unknown" : "good";
  return [state, words.filter(Boolean).join(" · ")];
}

export function showArchive(history) {
  const found = archiveOf(history);
  find("#archive").hidden = !found;
  if (!found) return;
  const [state, words] = found;
  say(find("#archive p"), words);
  find("#archive p").dataset.state = state;
}

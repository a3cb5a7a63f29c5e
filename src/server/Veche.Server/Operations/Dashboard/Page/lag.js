// How long ago the leader had committed what a follower has applied.

/**
 * The last moment at which a log had not gone beyond an index: what comes behind the index has been missing since then. By what is known of the log at some
 * moments; between two of them it is taken to have grown evenly.
 * @param points [moment, index], in order of time.
 * @returns that of the first point when the log had gone further before, of the last one when it has not.
 */
export function endedAt(points, index) {
  for (let i = points.length - 1; i > 0; i--) {
    const [before, from] = points[i - 1];
    const [after, to] = points[i];
    if (index >= to) return after;
    if (index >= from) return before + (after - before) * (index - from) / (to - from);
  }
  return points[0]?.[0] ?? 0;
}

/** Entries and milliseconds that a member is behind the leader. */
export function lagOf(leader, member) {
  const entries = Math.max(0, leader.now.committed - member.now.applied);
  if (entries === 0) return { entries, ms: 0 };
  const points = [...leader.samples.map(sample => [sample.at_ms, sample.committed]), [leader.now.at_ms, leader.now.committed]];
  return { entries, ms: leader.now.at_ms - endedAt(points, member.now.applied) };
}

// How many members may fail.

/** How many more of the healthy voters may fail before the cluster cannot commit, or cannot elect a leader. */
export function mayFail(history) {
  const { commit, election } = history.cluster.quorums;
  const voters = [...history.members.values()].filter(member => !member.view.is_learner && member.isThere && !member.now?.trouble);
  const behind = history.leader?.now?.behind_witnesses ?? [];
  const electable = voters.filter(({ view }) => !view.is_witness && view.priority > 0 && !behind.includes(view.id));
  return Math.min(voters.length - Math.max(commit, election), electable.length - 1);
}

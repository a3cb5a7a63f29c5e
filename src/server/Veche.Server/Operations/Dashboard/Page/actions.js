// What can be done to the cluster from here. Each says first, by what is known now, what it will do.

import { ask, inform, points } from "./dialog.js";
import { call } from "./calls.js";
import { count, time } from "./format.js";
import { lagOf } from "./lag.js";
import { replaceMember } from "./replace.js";
import { takeSnapshot } from "./snapshot.js";

export function actionsFor(history, refresh) {
  return {
    lead(id) {
      const [next, leader] = [history.members.get(id), history.leader];
      if (!leader?.now || !next?.now) {
        inform("Leadership cannot be transferred now", leader ? `${(leader.now ? next : leader).name} is unreachable.` : "There is no leader.");
        return;
      }
      const lag = lagOf(leader, next);
      const first = [...history.members.values()].find(member => member.now && member.view.priority > next.view.priority);
      ask({
        title: `Transfer leadership from ${leader.name} to ${next.name}`,
        content: [points(
          lag.entries > 0
            ? `${next.name} is ${count(lag.entries)} entries (${time(lag.ms)}) behind, and catches up first.`
            : `${next.name} has everything that ${leader.name} has committed.`,
          `Writes pause, usually for milliseconds. If the transfer takes more than ${time(leader.now.election_timeout_ms)}, ${leader.name} stays the leader.`,
          "Clients stay connected. No lease expires early.",
          first && `${first.name} has a higher priority, and will take over again. Change the priorities first: veche member priority.`)],
        verb: "Transfer leadership",
        act: async () => {
          await call("veche/members/tune", { leader: id }).catch(error => {
            throw error.isUnavailable ? new Error(`The transfer was not confirmed: ${error.message}. Check which member leads now.`) : error;
          });
          await refresh();
        },
      });
    },
    replace: id => replaceMember(history, id, refresh),
    snapshot: () => takeSnapshot(history),
  };
}

// When a key was deleted. A read at an old revision does not tell that, so this replays the key's deletions with a watch.

import { cancellationOf, failure, refuseIfLocal } from "./calls.js";
import { toBase64 } from "./bytes.js";
import { session } from "./session.js";

const askMs = 100;
const deadlineMs = 60000;

/** A member answers a progress request only after the replay, and drops earlier ones. To repeat a request, a browser needs a WebSocket. */
function replay(key, fromRevision) {
  const { token } = session;
  const socket = new WebSocket(new URL("../v3/watch", location.href).href.replace(/^http/, "ws"), token ? ["Bearer", token] : []);
  const send = request => socket.send(JSON.stringify(request));
  const revisions = [];
  let asking, deadline;
  return new Promise((resolve, reject) => {
    deadline = setTimeout(() => reject(new Error(`this member did not answer within ${deadlineMs / 1000} s`)), deadlineMs);
    socket.onopen = () => send({ create_request: { key: toBase64(key), start_revision: String(fromRevision), filters: ["NOPUT"] } });
    socket.onclose = () => reject(new Error("this member is unreachable, or a proxy does not pass on WebSockets"));
    socket.onmessage = ({ data }) => {
      const { result, error } = JSON.parse(data);
      if (!result) reject(failure(error ?? {}, token));
      else if (result.compact_revision) resolve({ compactedAt: Number(result.compact_revision) });
      else if (result.canceled) reject(cancellationOf(result));
      else if (result.created) asking = setInterval(() => send({ progress_request: {} }), askMs);
      else if (result.events) result.events.forEach(({ kv }) => revisions.push(Number(kv.mod_revision)));
      else resolve({ revisions });
    };
  }).finally(() => {
    clearTimeout(deadline);
    clearInterval(asking);
    socket.close();
  });
}

/** @returns the revisions of the deletions in ascending order, and whether a compaction may have removed earlier ones. */
export async function deletionsOf(key) {
  refuseIfLocal("watch");
  for (let from = 1; ;) {
    const { revisions, compactedAt } = await replay(key, from);
    if (revisions) return { revisions, isCompacted: from > 1 };
    from = compactedAt;
  }
}

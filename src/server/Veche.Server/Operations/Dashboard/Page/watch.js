// Changes as they happen. A stream that breaks goes on where it was.

import { cancellationOf, stream } from "./calls.js";

const pauseMs = 1000;

/** Resolves at the next event of a type, or when `signal` aborts. */
function next(target, type, signal) {
  const heard = new AbortController();
  return new Promise(done => {
    target.addEventListener(type, done, { signal: heard.signal });
    signal.addEventListener("abort", done, { signal: heard.signal });
  }).finally(() => heard.abort());
}

/**
 * Follows a range of keys from a revision on, until `signal` aborts. A browser has six connections to a member for all its tabs, so a hidden tab gives
 * up its stream, and catches up when it is shown.
 * @param onEvents called with the changes.
 * @param onState called with null when the stream stands, else with why it does not.
 * @param onMissed called when the next changes are compacted. It reads the keys again, and returns the revision of that read.
 */
export async function watch(range, fromRevision, signal, { onEvents, onState, onMissed }) {
  let revision = fromRevision;

  /** @returns whether it ended at a compaction. */
  async function follow(stop) {
    for await (const result of stream("watch", { create_request: { ...range, start_revision: String(revision) } }, stop)) {
      if (result.compact_revision) return true;
      if (result.canceled) throw cancellationOf(result);
      if (result.created) onState(null);
      if (result.events) {
        revision = Number(result.events.at(-1).kv.mod_revision) + 1;
        onEvents(result.events);
      }
    }
    return false;
  }

  while (!signal.aborted) {
    if (document.hidden) {
      onState("the page is in the background");
      await next(document, "visibilitychange", signal);
      continue;
    }
    const attempt = new AbortController();
    const stop = AbortSignal.any([signal, attempt.signal]);
    document.addEventListener("visibilitychange", () => attempt.abort(), { signal: stop });
    try {
      if (!await follow(stop)) throw new Error("this member ended the watch");
      onState("the keys are being read again");
      revision = await onMissed() + 1;
    } catch (error) {
      if (stop.aborted) continue;
      onState(error.message);
      await next(AbortSignal.timeout(pauseMs), "abort", stop);
    } finally {
      attempt.abort();
    }
  }
}

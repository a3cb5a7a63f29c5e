// Changes as they happen. A stream that breaks goes on where it was.

import { stream } from "./calls.js";

const pauseMs = 1000;

/**
 * Calls `onEvents` with what changes in a range of keys, from a revision on, until `signal` ends it; `onState` hears whether the stream stands, and why not.
 */
export async function watch(range, fromRevision, signal, onEvents, onState) {
  let next = fromRevision;
  while (!signal.aborted) {
    try {
      for await (const result of stream("watch", { create_request: { ...range, start_revision: String(next) } }, signal)) {
        if (result.created && !result.canceled) onState(null);
        if (result.compact_revision) next = Number(result.compact_revision);
        if (result.canceled) throw new Error(result.cancel_reason || "the watch was cancelled");
        if (result.events) {
          next = Number(result.events.at(-1).kv.mod_revision) + 1;
          onEvents(result.events);
        }
      }
    } catch (error) {
      if (signal.aborted) return;
      onState(error.message);
    }
    await new Promise(done => {
      setTimeout(done, pauseMs);
      signal.addEventListener("abort", done, { once: true });
    });
  }
}

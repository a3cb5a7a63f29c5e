// Polls the overview, and marks what is known as stale as soon as a poll fails, is late, or is paused.

const intervalMs = 2000;

/** The member itself waits up to 2 s for the others. */
const deadlineMs = 5000;
const watchdogMs = 500;

export class Poller {
  running = null;

  /** @param onChange called after every poll, and when the history becomes stale. */
  constructor(history, onChange) {
    Object.assign(this, { history, onChange });
  }

  async start() {
    document.addEventListener("visibilitychange", () => document.hidden ? this.markStale("the page was in the background") : this.refresh());

    // A response may arrive slowly, and a machine that slept has missed its deadlines.
    setInterval(() => {
      const isLate = Date.now() - this.history.seenAtMs > intervalMs + deadlineMs + watchdogMs;
      if (isLate && !this.history.staleReason) this.markStale("the last poll is overdue");
    }, watchdogMs);
    await this.refresh();
    const next = async () => {
      if (!document.hidden) await this.refresh();
      setTimeout(next, intervalMs);
    };
    setTimeout(next, intervalMs);
  }

  /** One poll at a time, so that an old response never replaces a newer one. */
  refresh() {
    return this.running ??= this.poll().finally(() => { this.running = null; });
  }

  async poll() {
    try {
      await this.history.refresh(deadlineMs);
    } catch (error) {
      this.markStale(error.needsLogin ? "you are not logged in" : error.message);
      return;
    }
    if (document.hidden) this.markStale("the page was in the background");
    else this.onChange();
  }

  markStale(reason) {
    this.history.staleReason = reason;
    this.onChange();
  }
}

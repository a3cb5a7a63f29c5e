// One directory, or everything: what changes in it, as it happens.

import { make } from "./dom.js";
import { fromBase64, keyText } from "./bytes.js";
import { exportKeys } from "./export.js";
import { at, count, many } from "./format.js";
import { countKeys } from "./listing.js";
import { readRange, readableParts } from "./ranges.js";
import { beginOf } from "./timeline.js";
import { watch } from "./watch.js";

const mostShown = 200;

export class DirectoryPlace {
  constructor(prefix, onListed) {
    Object.assign(this, { prefix, onListed, stop: null, seen: 0, waiting: [] });
    this.said = make("p", { class: "muted watch", role: "status" }, "Watch live lists every change as it happens, the newest first.");
    this.button = make("button", { class: "strong watch", onclick: () => this.toggle() }, "Watch live");
    this.facts = make("p", { class: "muted facts" });
    this.missed = make("p", { class: "notice warn missed", role: "status", hidden: true },
      "This watch may have missed changes, which are compacted now. The list and its count lack them.");
    this.list = make("ol", { class: "timeline" });
    this.element = make("article", {},
      make("div", { class: "bar" }, make("h2", { class: prefix.length > 0 ? "bytes" : undefined }, keyText(prefix) || "All keys"), make("span", { class: "space" }),
        make("button", { id: "export", onclick: () => exportKeys(prefix) }, "Export…"), this.button),
      this.facts, this.said, this.missed, this.list);
  }

  async open() {
    const total = await countKeys(this.prefix);
    this.facts.textContent = `${many(total, "key")} at ${at(Date.now())}`;
  }

  close() { this.stop?.abort(); }

  async toggle() {
    if (this.stop) {
      this.stop.abort();
      this.stop = null;
      this.button.textContent = "Watch live";
      this.button.classList.add("strong");
      this.said.textContent = `Stopped after ${many(this.seen, "change")}.`;
      return;
    }
    const parts = readableParts(this.prefix);
    if (parts.length !== 1) {
      this.said.textContent = "A watch covers one range of keys that you may read. Choose a directory that lies within one.";
      return;
    }
    this.stop = new AbortController();
    this.button.textContent = "Stop";
    this.button.classList.remove("strong");
    const { signal } = this.stop;
    try {
      const revisionNow = async () => Number((await readRange({ key: parts[0].key, count_only: true }, signal)).header.revision);
      const start = await revisionNow() + 1;

      // The tree may be older than the watch.
      this.onListed();
      await watch(parts[0], start, signal, {
        onEvents: events => this.happened(events),
        onState: trouble => {
          this.trouble = trouble;
          this.showState();
        },
        onMissed: async () => {
          this.missed.hidden = false;
          const revision = await revisionNow();
          this.onListed();
          await this.open();
          return revision;
        },
      });
    } catch (error) {
      if (!signal.aborted) this.said.textContent = `Not watching: ${error.message}`;
    }
  }

  showState() {
    if (this.stop) this.said.textContent = this.trouble ? `Not watching: ${this.trouble}` : `Watching. ${many(this.seen, "change")} so far.`;
  }

  /** However many come, the list is drawn once for each picture of the screen. */
  happened(events) {
    this.seen += events.length;
    const listed = events.filter(({ type, kv }) => type === "DELETE" || kv.version === "1");
    if (listed.length > 0) this.onListed(listed.map(({ kv }) => fromBase64(kv.key)));
    if (this.waiting.length === 0) requestAnimationFrame(() => this.draw());
    this.waiting.push(...events.slice(-mostShown));
    this.waiting.splice(0, this.waiting.length - mostShown);
  }

  draw() {
    const events = this.waiting.splice(0);
    this.list.prepend(...events.reverse().map(({ type, kv }) => make("li", {}, make("div", { class: "line" },
      make("span", { class: "revision" }, `revision ${count(Number(kv.mod_revision))}`),
      make("span", { class: "begin" }, make("span", { class: "bytes" }, keyText(fromBase64(kv.key).slice(this.prefix.length))), type === "DELETE" ? " was deleted" : make("span", { class: "bytes muted" }, ` ${beginOf(fromBase64(kv.value))}`)),
      make("span", { class: "muted" }, at(Date.now()))))));
    while (this.list.children.length > mostShown) this.list.lastChild.remove();
    this.showState();
  }
}

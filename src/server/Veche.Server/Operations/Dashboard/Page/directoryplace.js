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
    this.said = make("p", { class: "muted", role: "status" }, "Watch live lists every change as it happens, the newest first.");
    this.button = make("button", { class: "strong", onclick: () => this.toggle() }, "Watch live");
    this.facts = make("p", { class: "muted facts" });
    this.list = make("ol", { class: "timeline" });
    this.element = make("article", {},
      make("div", { class: "bar" }, make("h2", { class: prefix.length > 0 ? "bytes" : undefined }, keyText(prefix) || "All keys"), make("span", { class: "space" }),
        make("button", { id: "export", onclick: () => exportKeys(prefix) }, "Export…"), this.button),
      this.facts, this.said, this.list);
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
      this.button.className = "strong";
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
    this.button.className = "";
    const { signal } = this.stop;
    try {
      const { header } = await readRange({ key: parts[0].key, count_only: true }, signal);
      await watch(parts[0], Number(header.revision) + 1, signal, events => this.happened(events), trouble => {
        this.said.textContent = trouble ? `Not watching: ${trouble}` : `Watching. ${many(this.seen, "change")} so far.`;
      });
    } catch (error) {
      if (!signal.aborted) this.said.textContent = `Not watching: ${error.message}`;
    }
  }

  /** However many come, the list is drawn once for each picture of the screen. */
  happened(events) {
    this.seen += events.length;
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
    this.said.textContent = `Watching. ${many(this.seen, "change")} so far.`;
    const listed = events.find(({ type, kv }) => type === "DELETE" || kv.version === "1");
    if (listed) this.onListed(fromBase64(listed.kv.key));
  }
}

// One key: its value to read and to change, what it was before, and what becomes of it while somebody looks.

import { make, say } from "./dom.js";
import { ask } from "./dialog.js";
import { call } from "./calls.js";
import { fromBase64, keyText, toBase64 } from "./bytes.js";
import { bytes, count, many } from "./format.js";
import { mayWrite, readRange } from "./ranges.js";
import { save as saveFile } from "./snapshot.js";
import { Timeline } from "./timeline.js";
import { ValueField } from "./value.js";
import { watch } from "./watch.js";

export class KeyPlace {
  /** @param onListed called when the key has come or gone. */
  constructor(key, onListed) {
    Object.assign(this, { key, onListed, stop: new AbortController(), kv: null, revision: 0, held: [], isChanging: false });
    this.facts = make("p", { class: "muted facts" });
    this.notice = make("p", { class: "notice warn", role: "status", hidden: true });
    this.live = make("span", { class: "live", hidden: true }, "live");
    this.field = new ValueField(() => this.showButtons());
    this.saving = make("button", { class: "strong", onclick: () => this.save() }, "Save");
    this.undoing = make("button", { onclick: () => this.edit(this.kv) }, "Undo");
    this.deleting = make("button", { class: "quiet", onclick: () => this.remove() }, "Delete…");
    this.getting = make("button", { class: "quiet", onclick: () => this.download() }, "Download");
    this.timeline = new Timeline(key, value => this.takeBack(value), () => this.kv);
    this.element = make("article", {},
      make("div", { class: "bar" }, make("h2", { class: "bytes" }, keyText(key)), this.live), this.facts, this.notice,
      make("div", { class: "value" }, this.field.field, this.field.formatted),
      make("div", { class: "bar" }, this.saving, this.undoing, this.field.choice, this.field.note, make("span", { class: "space" }), this.getting, this.deleting),
      this.timeline.element);
  }

  async open() {
    const { header, kvs } = await readRange({ key: toBase64(this.key) }, this.stop.signal);
    this.kv = kvs?.[0] ?? null;
    this.revision = Number(header.revision);
    this.edit(this.kv);
    this.timeline.begin(this.kv);
    watch({ key: toBase64(this.key) }, this.revision + 1, this.stop.signal, events => this.happened(events), trouble => {
      this.live.hidden = trouble !== null;
      if (trouble) this.tell(`Live updates have stopped: ${trouble}`);
    });
  }

  close() { this.stop.abort(); }

  /** Begins anew from what is stored. */
  edit(kv) {
    this.base = kv;
    this.field.set(kv ? fromBase64(kv.value) : new Uint8Array());
    this.notice.hidden = true;
    this.showFacts();
    this.showButtons();
  }

  showFacts() {
    const { kv } = this;
    say(this.facts, kv
      ? [`revision ${count(Number(kv.mod_revision))}`, many(Number(kv.version), "version"), bytes(fromBase64(kv.value).length), `created at revision ${count(Number(kv.create_revision))}`,
        kv.lease && `lease ${BigInt.asUintN(64, BigInt(kv.lease)).toString(16)}`].filter(Boolean).join(" · ")
      : "There is no such key. Saving creates it.");
  }

  showButtons() {
    const { isChanged } = this.field;
    this.saving.disabled = !isChanged && this.kv !== null;
    this.undoing.disabled = !isChanged;
    this.deleting.disabled = this.getting.disabled = this.kv === null;
    this.saving.hidden = this.undoing.hidden = this.deleting.hidden = !mayWrite(this.key);
  }

  tell(text, ...more) {
    this.notice.replaceChildren(text, ...more);
    this.notice.hidden = false;
  }

  /** What is saved here is heard of twice: the answer counts, whichever comes first. */
  happened(events) {
    this.held.push(...events);
    if (this.isChanging) return;
    for (const { type, kv } of this.held.splice(0)) {
      const revision = Number(kv.mod_revision);
      if (revision <= this.revision) continue;
      this.become(type === "DELETE" ? null : kv, revision);
      if (this.field.isChanged) this.tellOfConflict();
      else this.edit(this.kv);
    }
  }

  /** The key is so at a revision. */
  become(kv, revision) {
    const before = this.kv;
    if (kv?.mod_revision !== before?.mod_revision) this.timeline.add(kv ?? { mod_revision: revision }, kv === null);
    this.kv = kv;
    this.revision = revision;
    if ((kv === null) !== (before === null)) this.onListed(this.key);
  }

  tellOfConflict() {
    this.showFacts();
    this.tell(this.kv ? `Another client changed this key to revision ${count(Number(this.kv.mod_revision))} while you were editing. ` : "Another client deleted this key while you were editing. ",
      make("button", { class: "quiet", onclick: () => this.edit(this.kv) }, "Use theirs"),
      make("button", {
        class: "quiet", onclick: () => {
          this.base = this.kv;
          this.notice.hidden = true;
        },
      }, "Keep mine"));
  }

  takeBack(value) {
    this.field.replace(value);
    this.showButtons();
    this.field.field.focus();
  }

  /** What must still be so for a change to be made. */
  condition(kv) {
    return { key: toBase64(this.key), target: "MOD", result: "EQUAL", mod_revision: kv?.mod_revision ?? "0" };
  }

  /** Does it when nobody has changed the key since. */
  async change(operation) {
    const read = { request_range: { key: toBase64(this.key) } };
    this.isChanging = true;
    try {
      const { succeeded, responses, header } = await call("kv/txn", { compare: [this.condition(this.base)], success: [operation, read], failure: [read] });
      this.become(responses.at(-1).response_range.kvs?.[0] ?? null, Number(header.revision));
      if (succeeded) this.edit(this.kv);
      else this.tellOfConflict();
      return succeeded ?? false;
    } finally {
      this.isChanging = false;
      this.happened([]);
    }
  }

  async save() {
    this.saving.disabled = true;
    try {
      // A key that hangs on a lease goes on hanging on it.
      await this.change({ request_put: { key: toBase64(this.key), value: toBase64(this.field.get()), ignore_lease: this.base?.lease ? true : undefined } });
    } catch (error) {
      this.tell(error.isUnavailable ? `The value may or may not be saved: ${error.message}` : `Not saved: ${error.message}`);
    }
    this.showButtons();
  }

  remove() {
    ask({
      title: `Delete ${keyText(this.key)}`,
      content: [make("p", {}, "Every client that reads or watches the key sees the deletion. Its earlier values can be read until the history is compacted.")],
      verb: "Delete",
      isDanger: true,
      act: async () => {
        this.base = this.kv;
        if (!await this.change({ request_delete_range: { key: toBase64(this.key) } })) throw new Error("Another client has just changed the key. Check it again.");
      },
    });
  }

  download() {
    saveFile(new Blob([fromBase64(this.kv.value)], { type: "application/octet-stream" }), keyText(this.key).split("/").findLast(part => part !== "") ?? "value");
  }
}

// One key: its value to read and to change, what it was before, and what becomes of it while somebody looks.

import { make, say } from "./dom.js";
import { ask } from "./dialog.js";
import { call } from "./calls.js";
import { fromBase64, keyText, toBase64 } from "./bytes.js";
import { bytes, count, many } from "./format.js";
import { breaksJson } from "./json.js";
import { mayRead, mayWrite, readRange, whyReadOnly } from "./ranges.js";
import { save as saveFile } from "./snapshot.js";
import { Timeline } from "./timeline.js";
import { ValueField } from "./value.js";
import { watch } from "./watch.js";

const valueOf = kv => fromBase64(kv?.value);

/** `kv` is the newest version that the page knows of. `base` is the one that the user saw, and every change is conditional on it. Null is no key. */
export class KeyPlace {
  /** @param onListed called with the key, in a list, when it has come or gone. */
  constructor(key, onListed) {
    Object.assign(this, { key, onListed, stop: null, kv: null, base: null, revision: 0, isLoaded: false, isChanging: false });
    const notice = name => make("p", { class: `notice warn ${name}`, role: "status", hidden: true });
    this.facts = make("p", { class: "muted facts" });
    this.theirs = make("span");
    this.conflict = notice("conflict");
    this.conflict.append(this.theirs,
      make("button", { class: "quiet", onclick: () => this.edit() }, "Use theirs"),
      make("button", { class: "quiet", onclick: () => this.rebase(this.kv) }, "Keep mine"));
    [this.outcome, this.stopped, this.missed] = ["outcome", "stopped", "missed"].map(notice);
    this.readOnly = make("span", { class: "muted read-only" });
    this.live = make("span", { class: "live", hidden: true }, "live");
    this.field = new ValueField(() => this.draw());
    this.saving = make("button", { class: "strong", onclick: () => this.confirmSave() }, "Save");
    this.undoing = make("button", { onclick: () => this.edit() }, "Undo");
    this.deleting = make("button", { class: "quiet", onclick: () => this.remove() }, "Delete…");
    this.getting = make("button", { class: "quiet", onclick: () => this.download() }, "Download");
    this.timeline = new Timeline(key, value => this.takeBack(value), () => this.kv);
    this.element = make("article", {},
      make("div", { class: "bar" }, make("h2", { class: "bytes" }, keyText(key)), this.live),
      this.facts, this.conflict, this.outcome, this.stopped, this.missed,
      make("div", { class: "value" }, this.field.field, this.field.formatted),
      make("div", { class: "bar" },
        this.saving, this.undoing, this.field.choice, this.field.note, this.readOnly, make("span", { class: "space" }), this.getting, this.deleting),
      this.timeline.element);
  }

  get hasDraft() { return this.field.isChanged; }

  /** A place with a draft is opened again when the user returns to it. */
  async open() {
    const { signal } = this.stop = new AbortController();
    this.isWriteOnly = !mayRead(this.key) && mayWrite(this.key);
    this.isLoaded = this.isWriteOnly;
    this.live.hidden = this.stopped.hidden = this.missed.hidden = true;
    this.draw();
    if (this.isWriteOnly) return;
    watch({ key: toBase64(this.key) }, await this.read(signal) + 1, signal, {
      onEvents: events => this.happened(events),
      onState: trouble => {
        this.live.hidden = trouble !== null;
        tell(this.stopped, trouble && `Live updates have stopped: ${trouble}`);
      },
      onMissed: async () => {
        const revision = await this.read(signal);
        tell(this.missed, "This page may have missed changes, which are compacted now. It has read the key again.");
        return revision;
      },
    });
  }

  close() { this.stop?.abort(); }

  /** @returns the revision of the read. */
  async read(signal) {
    const { header, kvs: [kv = null] = [] } = await readRange({ key: toBase64(this.key) }, signal);
    const revision = Number(header.revision);
    this.become(kv, revision);
    this.timeline.begin(kv, revision);
    this.isLoaded = true;
    this.follow();
    return revision;
  }

  happened(events) {
    for (const { type, kv } of events) {
      this.timeline.add(kv, type === "DELETE");
      this.become(type === "DELETE" ? null : kv, Number(kv.mod_revision));
    }
    this.follow();
  }

  /** The key is so at a revision. Replies and events arrive in any order, and the newest counts. */
  become(kv, revision) {
    if (revision <= this.revision) return;
    if (this.revision > 0 && (kv === null) !== (this.kv === null)) this.onListed([this.key]);
    this.kv = kv;
    this.revision = revision;
  }

  get isBehind() { return this.base?.mod_revision !== this.kv?.mod_revision; }

  /** Shows the newest version, unless that would discard what the user typed. */
  follow() {
    if (this.isBehind && !this.isChanging && (!this.hasDraft || this.kv && this.field.holds(valueOf(this.kv)))) this.edit();
    else this.draw();
  }

  /** Begins anew from what is stored. */
  edit() {
    this.field.set(valueOf(this.kv));
    this.rebase(this.kv);
  }

  /** The text in the editor is from now on a change of this version. */
  rebase(kv) {
    this.base = kv;
    this.field.stored = valueOf(kv);
    this.outcome.hidden = true;
    this.draw();
  }

  draw() {
    const { kv, hasDraft, isChanging, isLoaded, isWriteOnly } = this;
    const isWritable = isLoaded && mayWrite(this.key);
    say(this.facts, isLoaded ? this.factsText(isWritable) : "Loading…");
    say(this.readOnly, whyReadOnly(this.key) ?? "");
    this.conflict.hidden = !this.isBehind || isChanging;
    const deed = kv ? `changed this key to revision ${count(Number(kv.mod_revision))}` : "deleted this key";
    say(this.theirs, this.conflict.hidden ? "" : `Another client ${deed} while you were editing. `);

    // An election must not interrupt a user who is typing.
    this.field.allowEditing(isWritable || hasDraft);
    this.timeline.element.classList.toggle("no-edit", !isWritable);
    this.saving.disabled = isChanging || !hasDraft && kv !== null;
    this.undoing.disabled = isChanging || !hasDraft;
    this.deleting.disabled = isChanging || kv === null;
    this.getting.disabled = kv === null;
    this.saving.hidden = !isWritable;
    this.undoing.hidden = !isWritable && !hasDraft;
    this.deleting.hidden = !isWritable || isWriteOnly;
    this.getting.hidden = this.timeline.element.hidden = !isLoaded || isWriteOnly;
  }

  factsText(isWritable) {
    const { kv } = this;
    if (this.isWriteOnly) return "You may write this key, but not read it. Saving creates it, or replaces its value and lease unseen.";
    if (!kv) return isWritable ? "There is no such key. Saving creates it." : "There is no such key.";
    return [
      `revision ${count(Number(kv.mod_revision))}`, many(Number(kv.version), "version"), bytes(valueOf(kv).length),
      `created at revision ${count(Number(kv.create_revision))}`, kv.lease && `lease ${BigInt.asUintN(64, BigInt(kv.lease)).toString(16)}`,
    ].filter(Boolean).join(" · ");
  }

  takeBack(value) {
    this.field.replace(value);
    this.draw();
    this.field.field.focus();
  }

  /** Runs one change at a time. Meanwhile the editor is left alone, because an event may be the echo of this change. */
  async changing(work) {
    this.isChanging = true;
    this.outcome.hidden = true;
    this.draw();
    try {
      await work();
    } finally {
      this.isChanging = false;
      this.follow();
    }
  }

  /** Applies an operation if the key is still the version `seen`. @returns whether it was. */
  async applyIf(seen, operation) {
    const key = toBase64(this.key);
    const read = { request_range: { key } };
    const compare = [{ key, target: "MOD", result: "EQUAL", mod_revision: seen?.mod_revision ?? "0" }];
    const { succeeded = false, responses, header } = await call("kv/txn", { compare, success: [operation, read], failure: [read] });
    const kv = responses.at(-1).response_range.kvs?.[0] ?? null;
    this.become(kv, Number(header.revision));
    if (succeeded) this.rebase(kv);
    return succeeded;
  }

  confirmSave() {
    const seen = this.base;
    let value;
    try {
      value = this.field.get();
    } catch (error) {
      tell(this.outcome, `Not saved: ${error.message}`);
      return;
    }
    if (!breaksJson(valueOf(seen), value)) {
      this.save(seen, value);
      return;
    }
    ask({
      title: "This is not valid JSON",
      content: [make("p", {}, "The stored value is JSON. Clients that parse it may fail on the new one.")],
      verb: "Save anyway",
      isDanger: true,
      act: () => this.save(seen, value),
    });
  }

  async save(seen, value) {
    const put = { key: toBase64(this.key), value: toBase64(value) };
    try {
      await this.changing(async () => {
        if (this.isWriteOnly) {
          // A comparison would need permission to read.
          await call("kv/put", put);
          this.field.stored = value;
          tell(this.outcome, "Saved.");
        } else {
          // A key that hangs on a lease goes on hanging on it.
          await this.applyIf(seen, { request_put: { ...put, ignore_lease: seen?.lease ? true : undefined } });
        }
      });
    } catch (error) {
      tell(this.outcome, error.isUnavailable ? `The value may or may not be saved: ${error.message}` : `Not saved: ${error.message}`);
    }
  }

  remove() {
    const seen = this.base;
    ask({
      title: `Delete ${keyText(this.key)}`,
      content: [make("p", {}, "Every client that reads or watches the key sees the deletion. Its earlier values can be read until the history is compacted.")],
      verb: "Delete",
      isDanger: true,
      act: () => this.changing(async () => {
        const isDeleted = await this.applyIf(seen, { request_delete_range: { key: toBase64(this.key) } });
        if (!isDeleted) throw new Error("Another client has just changed the key. Check it again.");
        this.edit();
      }),
    });
  }

  download() {
    saveFile(new Blob([valueOf(this.kv)], { type: "application/octet-stream" }), keyText(this.key).split("/").findLast(part => part !== "") ?? "value");
  }
}

/** Shows a notice, or hides it when there is no text. */
function tell(notice, text) {
  say(notice, text ?? "");
  notice.hidden = !text;
}

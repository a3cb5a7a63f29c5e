// The values that a key has had: the newest first, the earlier ones when somebody asks for them, the next ones as they come.

import { make } from "./dom.js";
import { crlfText, escapedText, fromBase64, hexText, textOf, toBase64 } from "./bytes.js";
import { deletionsOf } from "./deletions.js";
import { diffElement } from "./diff.js";
import { at, bytes, count } from "./format.js";
import { readRange } from "./ranges.js";
import { readableText } from "./value.js";

const atOnce = 10;
const mostShown = 200;
const beginBytes = 200;

/** The beginning of a value, in one line. */
export function beginOf(value) {
  const text = textOf(value) ?? crlfText(value) ?? escapedText(value);
  return text === null ? hexText(value.subarray(0, 32)).replace("\n", " ") : text.slice(0, beginBytes);
}

const deletionRow = (revision, text) => make("li", { "data-revision": revision },
  make("span", { class: "revision" }, `revision ${count(Number(revision))}`), make("span", { class: "muted" }, text));

export class Timeline {
  /**
   * @param onTaken called with an earlier value that the user wants back.
   * @param current gives the key as it is now, or null.
   */
  constructor(key, onTaken, current) {
    this.current = current;
    this.key = key;
    this.onTaken = onTaken;
    this.list = make("ol", { class: "timeline" });
    this.more = make("button", { class: "quiet", onclick: () => this.showEarlier() }, "Show earlier versions");
    this.trouble = make("p", { class: "muted", role: "status" });
    this.element = make("section", {}, make("h3", {}, "History"), this.list, this.more, this.trouble);
  }

  /** What is there at a revision; null when there is no such key. */
  begin(kv, revision) {
    this.start = kv ? Number(kv.mod_revision) : revision + 1;
    this.deletions = null;
    this.more.hidden = false;
    this.list.replaceChildren(...kv ? [this.row(kv)] : []);
  }

  /** The list has every change from this revision on. */
  get oldest() { return Math.min(this.start, Number([...this.list.querySelectorAll("[data-revision]")].at(-1)?.dataset.revision ?? Infinity)); }

  /** The key was changed or deleted just now. */
  add(kv, isDeleted) {
    this.list.prepend(isDeleted ? deletionRow(kv.mod_revision, `deleted at ${at(Date.now())}`) : this.row(kv, Date.now()));
    if (this.list.children.length <= mostShown) return;
    while (this.list.children.length > mostShown) this.list.lastChild.remove();
    this.start = Infinity;
    this.deletions = null;
    this.more.hidden = false;
  }

  row(kv, seenAt) {
    const value = fromBase64(kv.value);
    const whole = make("div", { class: "whole", hidden: true });
    const line = make("button", {
      class: "line", "aria-expanded": "false", onclick: () => {
        whole.hidden = !whole.hidden;
        line.setAttribute("aria-expanded", String(!whole.hidden));
        if (whole.childElementCount === 0) whole.append(...this.details(kv, value));
      },
    }, make("span", { class: "revision" }, `revision ${count(Number(kv.mod_revision))}`),
    make("span", { class: "bytes begin" }, beginOf(value) || "empty"),
    make("span", { class: "muted" }, seenAt ? at(seenAt) : bytes(value.length)));
    return make("li", { "data-revision": kv.mod_revision }, line, whole);
  }

  details(kv, value) {
    const view = make("div", {}, make("pre", {}, readableText(value)));
    const note = text => make("p", { class: "muted" }, text);
    const showDiff = (before, after) => view.replaceChildren(
      note(`Changes from revision ${count(Number(before.mod_revision))} to ${count(Number(after.mod_revision))}`),
      diffElement(fromBase64(before.value), fromBase64(after.value)));
    const diffWithPrevious = async () => {
      try {
        showDiff((await readRange({ key: kv.key, revision: String(Number(kv.mod_revision) - 1) })).kvs[0], kv);
      } catch (error) {
        view.replaceChildren(note(`The previous version cannot be read: ${error.message}`));
      }
    };
    const diffWithCurrent = () => this.current() ? showDiff(kv, this.current()) : view.replaceChildren(note("The key is deleted."));
    const button = (name, label, onclick) => make("button", { class: "quiet", name, onclick }, label);
    return [view, make("div", { class: "bar" },
      button("value", "Value", () => view.replaceChildren(make("pre", {}, readableText(value)))),
      kv.version === "1" ? null : button("previous", "Diff with previous", diffWithPrevious),
      button("current", "Diff with current", diffWithCurrent),
      button("edit", "Copy to the editor", () => this.onTaken(value)))];
  }

  async showEarlier() {
    this.more.disabled = true;
    this.trouble.textContent = "";
    try {
      for (let i = 0; i < atOnce && !this.more.hidden; i++) {
        const { oldest } = this;
        const row = await this.rowBefore(oldest);

        // New changes may have pushed the end of the list out meanwhile.
        if (oldest !== this.oldest) return;
        this.list.append(row);
        this.more.hidden = !row.dataset.revision;
      }
    } catch (error) {
      this.trouble.textContent = `Earlier versions cannot be read: ${error.message}`;
    } finally {
      this.more.disabled = false;
    }
  }

  /** The row of the last change before a revision, or one that says why there is none. */
  async rowBefore(revision) {
    const end = reason => make("li", { class: "muted" }, reason);
    const compacted = "The history before this is compacted.";
    try {
      const { kvs } = await readRange({ key: toBase64(this.key), revision: String(revision - 1) });
      if (kvs) return this.row(kvs[0]);
    } catch (error) {
      if (error.message.includes("compacted")) return end(compacted);
      throw error;
    }
    const { revisions, isCompacted } = this.deletions ??= await deletionsOf(this.key);
    const deleted = revisions.findLast(one => one < revision);
    if (deleted) return deletionRow(deleted, "deleted");
    return end(isCompacted ? compacted : "The key did not exist before this.");
  }
}

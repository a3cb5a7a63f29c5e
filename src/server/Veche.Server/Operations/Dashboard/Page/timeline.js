// The values that a key has had: the newest first, the earlier ones when somebody asks for them, the next ones as they come.

import { make } from "./dom.js";
import { crlfText, escapedText, fromBase64, hexText, textOf, toBase64 } from "./bytes.js";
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
    this.element = make("section", {}, make("h3", {}, "History"), this.list, this.more);
  }

  /** What is there now; null when there is no such key. */
  begin(kv) {
    this.oldest = kv ? Number(kv.mod_revision) : null;
    this.more.hidden = !kv;
    this.list.replaceChildren(...kv ? [this.row(kv)] : []);
  }

  /** The key was changed or deleted just now. */
  add(kv, isDeleted) {
    this.list.prepend(isDeleted
      ? make("li", {}, make("span", { class: "revision" }, `revision ${count(Number(kv.mod_revision))}`), make("span", { class: "muted" }, `deleted at ${at(Date.now())}`))
      : this.row(kv, Date.now()));
    this.oldest ??= Number(kv.mod_revision);
    this.more.hidden = false;
    while (this.list.children.length > mostShown) this.list.children[mostShown - 1].remove();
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
    try {
      for (let i = 0; i < atOnce; i++) {
        const { kvs } = await readRange({ key: toBase64(this.key), revision: String(this.oldest - 1) });
        if (!kvs) return this.end("The key did not exist before this.");
        this.oldest = Number(kvs[0].mod_revision);
        this.list.append(this.row(kvs[0]));
      }
    } catch (error) {
      this.end(error.message.includes("compacted") ? "Earlier versions are compacted." : error.message);
    } finally {
      this.more.disabled = false;
    }
    return undefined;
  }

  end(reason) {
    this.more.hidden = true;
    this.list.append(make("li", { class: "muted" }, reason));
  }
}

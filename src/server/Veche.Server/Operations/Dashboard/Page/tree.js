// The tree of keys. A level is asked for when it is opened. Rows stay as long as their keys do, so that the user keeps the place and the focus.

import { arrange, make } from "./dom.js";
import { areEqual, compare, keyText, startsWith } from "./bytes.js";
import { count } from "./format.js";
import { countKeys, entryOf, list } from "./listing.js";

export class Tree {
  /** @param onChosen called with a key or a directory that was chosen. */
  constructor(element, onChosen) {
    Object.assign(this, { element, onChosen, chosen: null, root: null });
  }

  async show(prefix) {
    this.root = new Branch(this, prefix, 0);
    this.element.replaceChildren(this.root.list);
    await this.root.load();
  }

  clear() {
    this.root = null;
    this.element.replaceChildren();
  }

  isChosen(entry) { return this.chosen?.isDirectory === entry.isDirectory && areEqual(this.chosen.name, entry.name); }

  /** Marks a key or a directory, and opens the way to it. */
  async choose(entry) {
    this.chosen = entry;
    for (const row of this.element.querySelectorAll(".row")) row.toggleAttribute("aria-current", this.isChosen(row.entry));
    const shownRow = () => this.element.querySelector("[aria-current]:not([hidden] *)");
    if (shownRow()) return;
    await this.root?.reveal(entry);
    if (entry === this.chosen) shownRow()?.scrollIntoView({ block: "nearest" });
  }

  /** These keys have come or gone; without a list, any may have. */
  async refresh(keys) {
    await this.root?.load(keys);
  }
}

class Branch {
  /** The rows by name. */
  items = new Map();
  pages = 1;
  loading = Promise.resolve();

  constructor(tree, prefix, depth) {
    Object.assign(this, { tree, prefix, depth });
    this.list = make("ul", { hidden: depth > 0 });
    this.more = make("li", {}, make("button", { class: "quiet more", onclick: () => this.showMore() }, "Show more"));
  }

  showMore() {
    this.pages++;
    this.load([]);
  }

  async reveal(entry) {
    if (!startsWith(entry.name, this.prefix) || entry.name.length === this.prefix.length && entry.isDirectory) return;
    const idOnTheWay = keyText(entryOf(this.prefix, entry.name).name);
    await this.loading;
    if (!this.items.has(idOnTheWay)) await this.load([]);
    const item = this.items.get(idOnTheWay);
    if (!item?.branch || entry !== this.tree.chosen) return;
    if (item.branch.list.hidden) await toggle(item);
    await item.branch.reveal(entry);
  }

  /** Lists this level again, and counts and lists what is on the way to `keys`; without them, everything. One load at a time, so the newest wins. */
  load(keys) {
    return this.loading = this.loading.then(() => this.read()).then(found => this.draw(found, keys), error => {
      const text = error.isDenied ? "You may not read all of these keys. Enter a prefix that you may read." : error.message;
      this.list.replaceChildren(make("li", { class: "notice bad" }, text));
    });
  }

  /** @returns the entries of the pages that the user has asked for, and in `beyond` the chosen one if it comes later. */
  async read() {
    const entries = [];
    let next = this.prefix;
    for (let page = 0; page < this.pages && next; page++) {
      const found = await list(this.prefix, next);
      entries.push(...found.entries);
      ({ next } = found);
    }
    const { chosen } = this.tree;
    if (!next || !chosen || !startsWith(chosen.name, this.prefix) || compare(chosen.name, next) < 0) return { entries, next, beyond: [] };
    const { name } = entryOf(this.prefix, chosen.name);
    return { entries, next, beyond: (await list(this.prefix, name)).entries.filter(entry => areEqual(entry.name, name)) };
  }

  async draw({ entries, next, beyond }, keys) {
    const before = this.items;
    this.items = new Map([...entries, ...beyond].map(entry => [keyText(entry.name), before.get(keyText(entry.name)) ?? this.item(entry)]));
    const rows = [...this.items.values()].map(item => item.element);
    if (next) rows.splice(entries.length, 0, this.more);
    if (rows.length === 0 && this.depth === 0) rows.push(make("li", { class: "muted" }, this.prefix.length > 0 ? "No key has this prefix." : "No keys."));
    arrange(this.list, rows);

    const isTouched = ({ branch }) => !keys || keys.some(key => startsWith(key, branch.prefix));
    const directories = [...this.items.values()].filter(item => item.branch);
    const counting = showCounts(directories.filter(item => !item.row.dataset.count || isTouched(item)).map(item => item.row));

    // A refresh waits for its counts, so that a busy watch does not pile them up.
    const work = directories.filter(item => !item.branch.list.hidden && isTouched(item)).map(item => item.branch.load(keys));
    if (keys?.length > 0) work.push(counting);

    // The user does not have to open a directory that has nothing beside it.
    if (before.size === 0 && rows.length === 1) work.push(...directories.map(toggle));
    await Promise.all(work);
  }

  item(entry) {
    const label = keyText(entry.name.slice(this.prefix.length)) || keyText(entry.name);
    const row = make("button", { class: "row bytes", title: keyText(entry.name), "aria-current": this.tree.isChosen(entry) }, label);
    row.entry = entry;
    row.style.paddingInlineStart = `${this.depth * 15 + (entry.isDirectory ? 6 : 22)}px`;
    const branch = entry.isDirectory ? new Branch(this.tree, entry.name, this.depth + 1) : null;
    const item = { row, branch, element: make("li", {}, row, branch?.list) };
    if (branch) row.setAttribute("aria-expanded", "false");
    row.addEventListener("click", () => {
      if (branch) toggle(item);
      this.tree.onChosen(entry);
    });
    return item;
  }
}

async function toggle({ row, branch }) {
  branch.list.hidden = !branch.list.hidden;
  row.setAttribute("aria-expanded", String(!branch.list.hidden));
  if (!branch.list.hidden) await branch.load();
}

/** One request at a time, and only while the rows are on the page: a count walks over the directory's keys. Of two counts, the later one is shown. */
async function showCounts(rows) {
  for (const row of rows) {
    if (!row.isConnected) continue;
    const asked = row.counting = countKeys(row.entry.name).then(count, () => "?");
    const text = await asked;
    if (asked === row.counting) row.dataset.count = text;
  }
}

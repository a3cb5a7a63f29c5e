// The tree of keys. A level is asked for when it is opened.

import { make } from "./dom.js";
import { areEqual, keyText, startsWith } from "./bytes.js";
import { count } from "./format.js";
import { countKeys, list } from "./listing.js";

export class Tree {
  /** @param onChosen called with a key or a directory that was chosen. */
  constructor(element, onChosen) {
    this.element = element;
    this.onChosen = onChosen;
    this.chosen = null;
  }

  async show(prefix) {
    this.root = new Branch(this, prefix, 0);
    this.element.replaceChildren(this.root.list);
    this.isRevealing = true;
    await this.root.open();
    this.isRevealing = false;
  }

  choose(name, isDirectory) {
    this.chosen = { name, isDirectory };
    for (const row of this.element.querySelectorAll(".row")) {
      row.toggleAttribute("aria-current", isDirectory === row.entry.isDirectory && areEqual(row.entry.name, name));
    }
  }

  /** A key has come or gone: the innermost open level that it is in is asked for again. */
  async refresh(key) {
    let branch = this.root;
    while (branch) {
      const inner = branch.branches.find(inner => inner.isOpen && startsWith(key, inner.prefix));
      if (!inner) break;
      branch = inner;
    }
    await branch?.reload();
    if (branch !== this.root && branch?.isEmpty) await this.root.reload();
  }
}

class Branch {
  constructor(tree, prefix, depth) {
    Object.assign(this, { tree, prefix, depth, branches: [], isOpen: false, isEmpty: false });
    this.list = make("ul", {});
  }

  async open() {
    this.isOpen = true;
    this.list.hidden = false;
    await this.reload();
  }

  close() {
    this.isOpen = false;
    this.list.hidden = true;
  }

  async reload() {
    const open = this.branches.filter(branch => branch.isOpen).map(branch => branch.prefix);
    await this.load(this.prefix, open, rows => this.list.replaceChildren(...rows));
  }

  async load(from, open, place) {
    let found;
    try {
      found = await list(this.prefix, from);
    } catch (error) {
      this.list.replaceChildren(make("li", { class: "notice bad" }, error.isDenied ? "You may not read all of these keys. Enter a prefix that you may read." : error.message));
      return;
    }
    const { entries, next } = found;
    if (areEqual(from, this.prefix)) this.branches = [];
    this.isEmpty = entries.length === 0 && this.branches.length === 0;
    const items = entries.map(entry => this.item(entry));
    const rows = items.map(([row]) => row);
    if (next) rows.push(this.more(next));
    if (this.isEmpty && this.depth === 0) rows.push(make("li", { class: "muted" }, this.prefix.length > 0 ? "No key has this prefix." : "No keys."));
    place(rows);
    this.showCounts(items.filter(([, branch]) => branch).map(([item]) => item.firstChild));

    // One directory and nothing beside it: nobody has to open it. Nor, at the beginning, the way to what the address names.
    const { chosen, isRevealing } = this.tree;
    const opening = items.filter(([, branch]) => branch && (entries.length === 1 && !next
      || open.some(prefix => areEqual(prefix, branch.prefix))
      || isRevealing && chosen && startsWith(chosen.name, branch.prefix)));
    await Promise.all(opening.map(([, branch]) => branch.toggle()));
  }

  /** One request at a time, and only while the rows are on the page: a count walks over the directory's keys. */
  async showCounts(rows) {
    for (const row of rows) {
      if (!row.isConnected) return;
      row.dataset.count = await countKeys(row.entry.name).then(count, () => "?");
    }
  }

  more(next) {
    const row = make("li", {}, make("button", { class: "quiet more", onclick: () => this.load(next, [], rows => row.replaceWith(...rows)) }, "Show more"));
    return row;
  }

  item(entry) {
    const label = keyText(entry.name.slice(this.prefix.length)) || keyText(entry.name);
    const row = make("button", { class: "row bytes", title: keyText(entry.name) }, label);
    row.entry = entry;
    row.style.paddingInlineStart = `${this.depth * 15 + (entry.isDirectory ? 6 : 22)}px`;
    const { chosen } = this.tree;
    if (chosen && chosen.isDirectory === entry.isDirectory && areEqual(chosen.name, entry.name)) row.setAttribute("aria-current", "");
    if (!entry.isDirectory) {
      row.addEventListener("click", () => this.tree.onChosen(entry));
      return [make("li", {}, row), null];
    }
    const branch = new Branch(this.tree, entry.name, this.depth + 1);
    this.branches.push(branch);
    branch.list.hidden = true;
    row.setAttribute("aria-expanded", "false");
    branch.toggle = async () => {
      row.setAttribute("aria-expanded", String(!branch.isOpen));
      if (branch.isOpen) branch.close();
      else await branch.open();
    };
    row.addEventListener("click", () => {
      branch.toggle();
      this.tree.onChosen(entry);
    });
    return [make("li", {}, row, branch.list), branch];
  }
}

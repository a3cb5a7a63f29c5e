// A table whose rows need a request each, and so are loaded a page at a time.

import { make } from "./dom.js";
import { count } from "./format.js";

const pageRows = 50;

/**
 * @param items one for each row.
 * @param cellsOf gives the cells of an item's row, but for the first, which `nameOf` gives. What it throws is shown in the row.
 */
export async function pagedTable({ headings, items, nameOf, cellsOf, signal }) {
  const body = make("tbody");
  const more = make("button", { class: "quiet", onclick: () => showMore() });
  const cell = (content, column) => make("td", { "data-label": headings[column] }, content);

  async function showMore() {
    more.disabled = true;
    for (const item of items.slice(body.children.length, body.children.length + pageRows)) {
      const cells = await cellsOf(item).catch(error => [make("span", { class: "muted" }, `unknown: ${error.message}`)]);
      if (signal.aborted) return;
      body.append(make("tr", {}, ...[make("span", { class: "bytes" }, nameOf(item)), ...cells].map(cell)));
    }
    more.textContent = `Show more (${count(body.children.length)} of ${count(items.length)})`;
    more.hidden = body.children.length === items.length;
    more.disabled = false;
  }

  await showMore();
  const head = make("thead", {}, make("tr", {}, ...headings.map(heading => make("th", {}, heading))));
  return make("div", { hidden: items.length === 0 }, make("table", { class: "list" }, head, body), more);
}

/** A page that is loaded when it is shown, and then every `refreshMs`, if given. `load` gets a signal, and returns the page's sections. */
export class ListPage {
  constructor(element, load, refreshMs) {
    Object.assign(this, { element, load, refreshMs, stop: null });
  }

  async show(rest = this.rest) {
    this.rest = rest;
    this.leave();
    const { signal } = this.stop = new AbortController();
    this.element.replaceChildren(make("p", { class: "muted", role: "status" }, "Loading…"));
    await this.fill(signal);
    while (this.refreshMs && !signal.aborted) {
      await new Promise(resolve => { setTimeout(resolve, this.refreshMs); });

      // New rows would take away a selection, or the keyboard's place.
      const isInUse = !getSelection().isCollapsed || this.element.contains(document.activeElement);
      if (!signal.aborted && !document.hidden && !isInUse) await this.fill(signal);
    }
  }

  async fill(signal) {
    const sections = await this.load(signal, this.rest).catch(error => [make("p", { class: "notice bad" }, error.message)]);
    const reload = make("button", { onclick: () => this.show() }, "Reload");
    const loadedAt = make("span", { class: "muted" }, `As of ${new Date().toLocaleTimeString("en-GB")}`);
    if (!signal.aborted) this.element.replaceChildren(...sections, make("div", { class: "bar" }, reload, loadedAt));
  }

  leave() {
    this.stop?.abort();
    this.element.replaceChildren();
  }
}

// The page of the keys: a tree, and beside it what was chosen. The address names that, so that it can be sent to somebody.

import { make, find } from "./dom.js";
import { ask } from "./dialog.js";
import { bytesOfEscaped, keyText } from "./bytes.js";
import { DirectoryPlace } from "./directoryplace.js";
import { KeyPlace } from "./keyplace.js";
import { loadReadableRanges, mayWrite, rangeText } from "./ranges.js";
import { search } from "./search.js";
import { Tree } from "./tree.js";

const maxRangesShown = 10;

export const addressOf = ({ name, isDirectory }) => `#keys/${isDirectory ? "under" : "key"}/${encodeURIComponent(keyText(name))}`;

export class KeysPage {
  place = null;
  begun = null;

  constructor() {
    this.onChosen = entry => { location.hash = addressOf(entry); };
    this.tree = new Tree(find("#tree"), this.onChosen);
    find("#begin").addEventListener("submit", event => {
      event.preventDefault();
      this.loadRanges().then(() => this.begin());
    });
    find("#prefix").addEventListener("input", event => event.target.setCustomValidity(""));
    find("#new-key").addEventListener("click", () => this.create());
  }

  /** @param rest what the address says behind "keys". */
  async show(rest) {
    await (this.begun ??= this.loadRanges().then(() => { this.begin(); }));
    if (find("#keys").hidden) return;
    const [kind, name] = rest;
    let entry = { name: new Uint8Array(), isDirectory: true };
    try {
      if (name !== undefined) entry = { name: bytesOfEscaped(decodeURIComponent(name)), isDirectory: kind !== "key" };
    } catch {
      location.hash = "#keys";
      return;
    }
    this.place?.close();
    this.place = entry.isDirectory ? new DirectoryPlace(entry.name, key => this.listed(key)) : new KeyPlace(entry.name, key => this.listed(key));
    const { place } = this;
    find("#keys").classList.toggle("has-key", !entry.isDirectory);
    find("#place").replaceChildren(make("a", { class: "back", href: "#keys" }, "‹ All keys"), place.element);
    this.tree.choose(entry.name, entry.isDirectory);
    try {
      await place.open();
    } catch (error) {
      if (place === this.place) {
        place.element.replaceChildren(make("p", { class: "notice bad" }, error.isDenied ? "You may not read this." : error.message));
      }
    }
  }

  leave() {
    this.place?.close();
  }

  /** Loads everything again when it is next shown: another user has logged in. */
  reset() {
    this.begun = null;
  }

  async loadRanges() {
    const note = find("#readable");
    try {
      const ranges = await loadReadableRanges();
      find("#new-key").hidden = !mayWrite();
      const shown = ranges?.slice(0, maxRangesShown).map(rangeText).join(", ") + (ranges?.length > maxRangesShown ? ", and more: see Users" : "");
      note.textContent = ranges === null ? "" : ranges.length === 0 ? "Your roles let you read no keys." : `You may read: ${shown}`;
    } catch (error) {
      note.textContent = `Your permissions are unknown: ${error.message}`;
    }
  }

  /** Shows the tree below the prefix, or the search results. */
  async begin() {
    const [field, text, status] = [find("#prefix"), find("#contains").value, find("#found")];
    let prefix;
    try {
      prefix = bytesOfEscaped(field.value);
    } catch (error) {
      field.setCustomValidity(error.message);
      field.reportValidity();
      return;
    }
    this.stopSearch?.abort();
    const { signal } = this.stopSearch = new AbortController();
    this.isSearching = text !== "";
    status.textContent = "";
    try {
      if (this.isSearching) await search({ prefix, text, element: find("#tree"), status, onChosen: this.onChosen, signal });
      else await this.tree.show(prefix);
    } catch (error) {
      if (!signal.aborted) status.textContent = `The search is incomplete: ${error.message}`;
    }
  }

  /** One after the other, and the last only, however many keys come and go. */
  async listed(key) {
    if (this.isSearching) return;
    this.next = key;
    if (this.isListing) return;
    this.isListing = true;
    while (this.next) {
      const next = this.next;
      this.next = null;
      await this.tree.refresh(next);
    }
    this.isListing = false;
  }

  create() {
    const { chosen } = this.tree;
    const key = make("input", { required: true, autocapitalize: "off", spellcheck: "false", value: chosen?.isDirectory ? keyText(chosen.name) : "", placeholder: "/config/name" });
    ask({
      title: "New key",
      content: [make("div", { class: "fields" }, make("label", {}, "Key", key)), make("p", { class: "muted" }, "A slash begins a level of the tree. Nothing is written before you save a value.")],
      verb: "Continue",
      act: () => { location.hash = addressOf({ name: bytesOfEscaped(key.value), isDirectory: false }); },
    });
  }
}

// The page of the keys: a tree, and beside it what was chosen. The address names that, so that it can be sent to somebody.

import { make, find, say } from "./dom.js";
import { ask } from "./dialog.js";
import { bytesOfEscaped, keyText, startsWith, toBase64 } from "./bytes.js";
import { DirectoryPlace } from "./directoryplace.js";
import { KeyPlace } from "./keyplace.js";
import { loadReadableRanges, mayRead, mayWrite, rangeText, readRange, whyReadOnly } from "./ranges.js";
import { matches, search } from "./search.js";
import { Tree } from "./tree.js";

const maxRangesShown = 10;

/** When more keys than these have come or gone, all that is open is listed again. */
const maxKeysTracked = 200;

export const addressOf = ({ name, isDirectory }) => `#keys/${isDirectory ? "under" : "key"}/${encodeURIComponent(keyText(name))}`;

export class KeysPage {
  place = null;
  begun = null;

  /** What the form said when it was last submitted. */
  prefix = new Uint8Array();
  text = "";

  /** The places that the user has left with a draft, by address. They are in memory only, because values may be secret. */
  drafts = new Map();

  /** The keys that have come or gone since the last listing; undefined when any may have. */
  changed = [];

  constructor() {
    this.onChosen = entry => { location.hash = addressOf(entry); };
    this.tree = new Tree(find("#tree"), this.onChosen);
    find("#begin").addEventListener("submit", event => {
      event.preventDefault();
      this.submit();
    });
    find("#prefix").addEventListener("input", event => event.target.setCustomValidity(""));
    find("#new-key").addEventListener("click", () => this.create());
    addEventListener("beforeunload", event => {
      if ([this.place, ...this.drafts.values()].some(place => place?.hasDraft)) event.preventDefault();
    });
  }

  /** @param rest what the address says behind "keys". */
  async show(rest) {
    const begun = this.begun ??= this.loadRanges().then(() => { if (begun === this.begun) this.begin(); });
    await begun;
    if (begun !== this.begun || find("#keys").hidden) return;
    const [kind, name] = rest;
    let entry = { name: this.prefix, isDirectory: true };
    try {
      if (name !== undefined) entry = { name: bytesOfEscaped(decodeURIComponent(name)), isDirectory: kind !== "key" };
    } catch {
      location.hash = "#keys";
      return;
    }
    this.leave();
    const Place = entry.isDirectory ? DirectoryPlace : KeyPlace;
    const place = this.place = this.drafts.get(addressOf(entry)) ?? new Place(entry.name, keys => this.listed(keys));
    this.drafts.delete(addressOf(entry));
    this.showDrafts();
    find("#keys").classList.toggle("has-key", !entry.isDirectory);
    find("#place").replaceChildren(make("a", { class: "back", href: "#keys" }, "‹ Keys"), place.element);
    this.tree.choose(entry);
    try {
      await place.open();
    } catch (error) {
      if (place !== this.place || error.name === "AbortError") return;
      const notice = make("p", { class: "notice bad" }, error.isDenied ? "You may not read this." : error.message);
      if (place.hasDraft) place.element.before(notice);
      else place.element.replaceWith(notice);
    }
  }

  leave() {
    const { place } = this;
    place?.close();
    if (place?.hasDraft) this.drafts.set(addressOf({ name: place.key, isDirectory: false }), place);
    this.place = null;
    find("#place").replaceChildren();
  }

  /** Takes everything off the page, and loads it again when it is next shown. Drafts wait for their user. */
  clear() {
    this.leave();
    this.begun = null;
    this.stopSearch?.abort();
    this.results = null;
    this.tree.clear();
    for (const id of ["#readable", "#found", "#drafts"]) find(id).replaceChildren();
    find("#prefix").value = find("#contains").value = "";
  }

  /** Another user has logged in. */
  forgetUser() {
    this.clear();
    this.drafts.clear();
    this.prefix = new Uint8Array();
    this.text = "";
  }

  showPermitted() {
    find("#new-key").hidden = !mayWrite();
    if (this.place instanceof KeyPlace) this.place.draw();
    if (this.place) this.showDrafts();
  }

  showDrafts() {
    // A save may finish after the user has left.
    for (const [address, place] of this.drafts) if (!place.hasDraft) this.drafts.delete(address);
    const links = [...this.drafts].flatMap(([href, { key }]) => [" ", make("a", { class: "bytes", href }, keyText(key))]);
    const note = make("span", {}, ...links.length > 0 ? ["Not saved yet:", ...links] : []);
    if (note.textContent !== find("#drafts").textContent) find("#drafts").replaceChildren(...note.childNodes);
  }

  async loadRanges() {
    const note = find("#readable");
    try {
      const ranges = await loadReadableRanges();
      this.showPermitted();
      const shown = ranges?.slice(0, maxRangesShown).map(rangeText).join(", ") + (ranges?.length > maxRangesShown ? ", and more: see Users" : "");
      note.textContent = ranges === null ? "" : ranges.length === 0 ? "Your roles let you read no keys." : `You may read: ${shown}`;
    } catch (error) {
      note.textContent = `Your permissions are unknown: ${error.message}`;
    }
  }

  /** The prefix applies to the tree, and to the panel with Export and Watch live. */
  async submit() {
    const field = find("#prefix");
    try {
      this.prefix = bytesOfEscaped(field.value);
    } catch (error) {
      field.setCustomValidity(error.message);
      field.reportValidity();
      return;
    }
    this.text = find("#contains").value;
    this.onChosen({ name: this.prefix, isDirectory: true });
    await this.loadRanges();
    await this.begin();
  }

  /** Shows the tree below the prefix, or the search results. */
  async begin() {
    find("#prefix").value = keyText(this.prefix);
    find("#contains").value = this.text;
    this.stopSearch?.abort();
    this.tree.clear();
    say(find("#found"), "");
    this.results = this.text === "" ? null : find("#tree").appendChild(make("ul"));
    await (this.results ? this.search() : this.tree.show(this.prefix));
  }

  async search() {
    this.stopSearch?.abort();
    const { signal } = this.stopSearch = new AbortController();
    const { prefix, text, results, onChosen } = this;
    try {
      await search({ prefix, text, results, status: find("#found"), onChosen, signal });
    } catch (error) {
      if (!signal.aborted) say(find("#found"), `The search is incomplete: ${error.message}`);
    }
  }

  /** These keys have come or gone; without a list, any may have. One listing runs at a time, and the next covers all that came meanwhile. */
  async listed(keys) {
    this.changed = keys && this.changed && keys.length + this.changed.length <= maxKeysTracked ? [...this.changed, ...keys] : undefined;
    if (this.isListing) return;
    this.isListing = true;
    while (this.changed?.length !== 0) {
      const { changed } = this;
      this.changed = [];
      if (!this.results) await this.tree.refresh(changed);
      else if (changed?.some(key => startsWith(key, this.prefix) && matches(key, this.text)) ?? true) await this.search();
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
      act: async ({ stop }) => {
        const name = bytesOfEscaped(key.value);
        if (!mayWrite(name)) throw new Error(whyReadOnly(name));
        const exists = mayRead(name) && (await readRange({ key: toBase64(name), keys_only: true }, stop)).kvs;
        if (exists) throw new Error("A key with this name exists already.");
        this.onChosen({ name, isDirectory: false });
      },
    });
  }
}

// One value in an editor, in a form that keeps every byte: as text where it is text, else in hex. JSON is also shown formatted.

import { make } from "./dom.js";
import { areEqual, bytesOfEscaped, bytesOfHex, bytesOfText, crlfText, escapedText, hexText, textOf } from "./bytes.js";
import { bytes as sizeText } from "./format.js";
import { formatJson } from "./json.js";

/** A larger binary value is shown in part, and cannot be edited. */
const maxHexBytes = 64 << 10;

/** In order of preference. `show` returns null when the form cannot hold the value. */
const forms = {
  text: { label: "Text", show: textOf, parse: bytesOfText },
  crlf: { label: "Text, CRLF", show: crlfText, parse: text => bytesOfText(text.replaceAll("\n", "\r\n")) },
  escaped: { label: "Escaped text", show: escapedText, parse: bytesOfEscaped },
  hex: { label: "Hex", show: value => value.length > maxHexBytes ? null : hexText(value), parse: bytesOfHex },
};

const formOf = value => Object.keys(forms).find(name => forms[name].show(value) !== null);
const jsonOf = value => formatJson(textOf(value) ?? crlfText(value) ?? "");

/** A value for reading only: formatted if it is JSON, and only its first 4 KiB if it is binary. */
export const readableText = value => jsonOf(value) ?? textOf(value) ?? crlfText(value) ?? escapedText(value) ?? hexText(value.subarray(0, 4096));

export class ValueField {
  /** JSON is shown formatted until the user chooses another form. */
  prefersJson = true;
  isEditable = false;

  constructor(onChange = () => {}) {
    this.field = make("textarea", { spellcheck: "false", autocapitalize: "off", "aria-label": "Value", rows: 10, oninput: () => {
      this.prefersJson = false;
      onChange();
    } });
    this.formatted = make("pre", { class: "json", tabindex: 0, "aria-label": "Formatted value", hidden: true });
    this.choice = make("select", { "aria-label": "Shown as", onchange: () => this.switchForm() },
      make("option", { value: "json" }, "Formatted JSON"), ...Object.entries(forms).map(([value, { label }]) => make("option", { value }, label)));
    this.note = make("span", { class: "muted" });
    this.set(new Uint8Array());
  }

  /** Shows the stored value. */
  set(value) {
    this.stored = value;
    this.replace(value);
    if (this.prefersJson) this.showJson(value);
  }

  /** Puts another value in the place of the edited one. */
  replace(value, form = formOf(value)) {
    this.value = value;
    this.choice.value = this.form = form ?? "hex";
    this.isCut = !form;
    this.field.value = this.shown = form ? forms[form].show(value) : hexText(value.subarray(0, maxHexBytes));
    this.field.hidden = false;
    this.formatted.hidden = true;
    this.showAccess();
  }

  allowEditing(isEditable) {
    if (isEditable === this.isEditable) return;
    this.isEditable = isEditable;
    this.showAccess();
  }

  showAccess() {
    this.field.readOnly = this.isCut || !this.isEditable;
    if (this.isCut) this.note.textContent = `the first ${sizeText(maxHexBytes)}, read-only`;
    else this.note.textContent = this.field.hidden && this.isEditable ? "choose Text to edit" : "";
  }

  /** @throws when the text is not valid in its form. */
  get() {
    return this.field.value === this.shown ? this.value : forms[this.form].parse(this.field.value);
  }

  get isChanged() { return !this.holds(this.stored); }

  /** Text that is not valid in its form is no value. */
  holds(value) {
    try {
      return areEqual(this.get(), value);
    } catch {
      return false;
    }
  }

  /** @returns false when the value is not JSON. */
  showJson(value) {
    const json = jsonOf(value);
    if (json === null) return false;
    this.formatted.textContent = json;
    this.formatted.hidden = false;
    this.field.hidden = true;
    this.choice.value = "json";
    this.showAccess();
    return true;
  }

  /** Shows the same bytes in the chosen form. */
  switchForm() {
    const wanted = this.choice.value;
    this.choice.value = this.field.hidden ? "json" : this.form;
    this.prefersJson = wanted === "json";
    let value;
    try {
      value = this.get();
    } catch (error) {
      this.note.textContent = error.message;
      return;
    }
    if (wanted === "json") {
      if (!this.showJson(value)) this.note.textContent = "Only a JSON object or array of up to 1 MiB and 32 levels is formatted.";
    } else if (forms[wanted].show(value) !== null) this.replace(value, wanted);
    else if (wanted === "hex") this.note.textContent = `More than ${sizeText(maxHexBytes)} is not shown in hex.`;
    else if (formOf(value) === "crlf") this.replace(value);
    else this.note.textContent = "That form cannot hold all bytes of this value.";
  }
}

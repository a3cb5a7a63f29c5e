// Keys and values are bytes. People see text where they are text, and every byte where they are not.

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

/** What is invisible, or looks like something else: a backslash, control and format characters, and every space but the ASCII one. */
const hidden = /\\|(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

/** A space is noticed only between two other characters of one level of a key. */
const hiddenSpace = /(?<=^|[ /]) | (?=$|[ /])/g;

/** Control characters that no text has. */
const binary = /(?![\t\n\r\x80-\x9f])\p{Cc}/u;

export const fromBase64 = text => Uint8Array.from(atob(text ?? ""), letter => letter.charCodeAt(0));

export function toBase64(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length; i += 0x8000) text += String.fromCharCode(...bytes.slice(i, i + 0x8000));
  return btoa(text);
}

/** @returns null when the bytes are not UTF-8. */
export function decode(bytes) {
  try {
    return decoder.decode(bytes);
  } catch (error) {
    if (error instanceof TypeError) return null;
    throw error;
  }
}

const hexOf = byte => byte.toString(16).padStart(2, "0");

function anyText(bytes) {
  const text = decode(bytes);
  return text === null || binary.test(text) ? null : text;
}

/** A value as text that a text field keeps byte for byte, which it does not with a carriage return; null when it is none. */
export function textOf(bytes) {
  const text = anyText(bytes);
  return text?.includes("\r") ? null : text;
}

/** Text in which every line ends with CRLF, with LF in its place; null for any other value. */
export function crlfText(bytes) {
  const text = anyText(bytes);
  return text === null || /\r(?!\n)|(?<!\r)\n/.test(text) ? null : text.replaceAll("\r\n", "\n");
}

/** Text with mixed line endings: a carriage return is \x0d, and a backslash is doubled. Null when the value is no text. */
export const escapedText = bytes => anyText(bytes)?.replaceAll("\\", "\\\\").replaceAll("\r", "\\x0d") ?? null;

export const bytesOfText = text => encoder.encode(text);

/** Sixteen bytes a line. */
export function hexText(bytes) {
  const lines = [];
  for (let i = 0; i < bytes.length; i += 16) lines.push(Array.from(bytes.subarray(i, i + 16), hexOf).join(" "));
  return lines.join("\n");
}

/** @throws when it is no hex. */
export function bytesOfHex(text) {
  const digits = text.replace(/\s+/g, "");
  if (!/^([0-9a-f]{2})*$/i.test(digits)) throw new Error("The value is in hex: two digits from 0 to f for each byte.");
  return Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16));
}

/** A key in one line from which it can be made again: what is not seen as it is stands there as \xNN, and a backslash as two. */
export const keyText = key => escapeKey(key).replace(hiddenSpace, "\\x20");

function escapeKey(key) {
  const whole = decode(key);
  const isComposed = whole === null || whole === whole.normalize();
  if (whole !== null && isComposed && !hidden.test(whole)) return whole;
  let text = "";
  for (let i = 0; i < key.length;) {
    const length = key[i] < 0x80 ? 1 : key[i] >= 0xf0 ? 4 : key[i] >= 0xe0 ? 3 : 2;
    const letter = decode(key.subarray(i, i + length));
    if (letter === "\\") text += "\\\\";
    else if (letter !== null && letter !== "" && !hidden.test(letter) && (isComposed || !/\p{M}/u.test(letter))) text += letter;
    else text += Array.from(key.subarray(i, i + (letter === null ? 1 : length)), byte => `\\x${hexOf(byte)}`).join("");
    i += letter === null ? 1 : length;
  }
  return text;
}

/** The reverse of keyText and escapedText. @throws when a backslash begins no escape. */
export function bytesOfEscaped(text) {
  const parts = text.split(/(\\x[0-9a-f]{2}|\\\\)/i).map(part => {
    if (part === "\\\\") return [0x5c];
    if (/^\\x[0-9a-f]{2}$/i.test(part)) return [parseInt(part.slice(2), 16)];
    if (part.includes("\\")) throw new Error("Write \\x and two hex digits for a byte, and \\\\ for a backslash.");
    return [...encoder.encode(part)];
  });
  return Uint8Array.from(parts.flat());
}

/** The first key behind all that begin with a prefix; null when there is none. */
export function endOf(prefix) {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length--;
  if (length === 0) return null;
  const end = prefix.slice(0, length);
  end[length - 1]++;
  return end;
}

export const areEqual = (one, other) => one.length === other.length && one.every((byte, i) => byte === other[i]);
export const startsWith = (bytes, prefix) => bytes.length >= prefix.length && prefix.every((byte, i) => byte === bytes[i]);

/** The first key after a key. */
export const successorOf = key => Uint8Array.from([...key, 0]);

/** Orders keys as the store does. */
export function compare(one, other) {
  for (let i = 0; i < one.length && i < other.length; i++) {
    if (one[i] !== other[i]) return one[i] - other[i];
  }
  return one.length - other.length;
}

// Saves the keys below a prefix as a JSON file.

import { decode, fromBase64, keyText } from "./bytes.js";
import { ask } from "./dialog.js";
import { make } from "./dom.js";
import { bytes, count, many } from "./format.js";
import { countKeys, scan } from "./listing.js";
import { save } from "./snapshot.js";

const maxKeys = 100000;
const maxBytes = 100 << 20;
const pageKeys = 200;
const instead = "Export a longer prefix, or use veche get --prefix or veche snapshot save.";

/** Bytes that are not UTF-8 go into a field with another name, so that no reader takes Base64 for text. */
function field(name, base64) {
  const text = decode(fromBase64(base64));
  return text === null ? { [`${name}_base64`]: base64 } : { [name]: text };
}

export function exportKeys(prefix) {
  ask({
    title: prefix.length > 0 ? `Export ${keyText(prefix)}` : "Export all keys",
    content: [make("ul", {},
      make("li", {}, "The JSON file has every key here that you may read, with its value, all at one revision."),
      make("li", {}, "It is not a backup: it has no history, leases or users. It is not encrypted."),
      make("li", {}, `The limit is ${count(maxKeys)} keys and ${bytes(maxBytes)}.`))],
    verb: "Export",
    act: async ({ stop, show }) => {
      const total = await countKeys(prefix, stop);
      if (total > maxKeys) throw new Error(`${many(total, "key")} are more than the limit. ${instead}`);
      const progress = make("progress", { max: total, value: 0 });
      show(progress);
      const parts = [];
      let [exported, size, revision] = [0, 0, "0"];
      for await (const page of scan(prefix, { limit: String(pageKeys) }, stop)) {
        const lines = page.kvs.map((kv, i) => `${exported + i > 0 ? "," : ""}\n${JSON.stringify({ ...field("key", kv.key), ...field("value", kv.value) })}`);
        parts.push(new Blob(lines));
        size += parts.at(-1).size;
        if (size > maxBytes) throw new Error(`The file would be larger than ${bytes(maxBytes)}, so nothing was saved. ${instead}`);
        exported += page.kvs.length;
        revision = page.revision;
        progress.value = exported;
      }
      const name = `veche-keys-${revision}.json`;
      save(new Blob([`{"revision":${revision},"kvs":[`, ...parts, "\n]}\n"], { type: "application/json" }), name);
      return make("p", { class: "notice good" }, `${name}, with ${many(exported, "key")}, was passed to the browser's downloads.`);
    },
  });
}

// Saves what this member has as a file.

import { ask } from "./dialog.js";
import { fromBase64 } from "./bytes.js";
import { make } from "./dom.js";
import { bytes, many } from "./format.js";
import { stream } from "./calls.js";

const fileName = () => `veche-${new Date().toISOString().slice(0, 19).replaceAll(":", "")}.db`;

export function takeSnapshot(history) {
  const here = history.members.get(history.cluster.self);
  const name = fileName();
  ask({
    title: "Take a snapshot",
    content: [make("ul", {},
      make("li", {}, `The file has everything that ${here.name} has now: ${many(here.now.keys, "key")} with all history since the last compaction, leases, users and their hashed passwords. That is about ${bytes(here.now.data_bytes)}.`),
      make("li", {}, `${here.name} keeps serving, with more reads on its disk.`),
      make("li", {}, "Nothing in the file is encrypted. Keep it where only you can read it."),
      make("li", {}, "To create a cluster from it: ", make("code", {}, `veche restore ${name}`), "."))],
    verb: "Take the snapshot",
    act: async ({ stop, show }) => {
      const progress = make("progress", { max: 1, value: 0 });
      const said = make("p", { class: "muted" });
      show(progress, said);
      const parts = [];
      let size = 0;
      for await (const { blob, remaining_bytes: left } of stream("maintenance/snapshot", {}, stop)) {
        if (!blob) continue;
        const part = fromBase64(blob);
        size += part.length;
        parts.push(part);
        progress.value = size / (size + Number(left ?? 0));
        said.textContent = `${bytes(size)} of ${bytes(size + Number(left ?? 0))}`;
      }
      save(new Blob(parts, { type: "application/octet-stream" }), name);
      return make("p", { class: "notice good", dataset: { size } }, `${name}, ${bytes(size)}, was passed to the browser's downloads.`);
    },
  });
}

export function save(blob, name) {
  const address = URL.createObjectURL(blob);
  make("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 60000);
}

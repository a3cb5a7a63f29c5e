// Says what will happen, and asks before it does.

import { make } from "./dom.js";

/**
 * Opens a dialog. `content` stands between title and buttons. `act` does what was asked for, and what it throws is shown. What takes longer calls `show` with what
 * is to stand in the place of the question, and ends when `stop` says so. What it returns is shown at the end; nothing closes the dialog.
 */
export function ask({ title, content, verb, isDanger = false, canClose = true, act }) {
  const error = make("p", { class: "notice bad", role: "alert", hidden: true });
  const body = make("div", {}, ...content);
  const confirm = make("button", { class: isDanger ? "danger" : "strong", type: "submit" }, verb);
  const cancel = make("button", { type: "button", onclick: () => dialog.close() }, "Cancel");
  cancel.hidden = !canClose;
  const form = make("form", {}, make("h2", {}, title), body, error, make("div", { class: "buttons" }, cancel, confirm));
  const dialog = make("dialog", { closedby: !canClose && "none" }, form);
  const stop = new AbortController();
  const show = (...shown) => {
    body.replaceChildren(...shown);
    confirm.hidden = true;
    cancel.textContent = "Close";
  };
  form.addEventListener("submit", async event => {
    event.preventDefault();
    confirm.disabled = true;
    error.hidden = true;
    try {
      const said = await act({ stop: stop.signal, show });
      if (said) show(said);
      else dialog.close();
    } catch (failure) {
      if (stop.signal.aborted) return;
      error.textContent = failure.message;
      error.hidden = false;
      confirm.hidden = false;
    } finally {
      confirm.disabled = false;
    }
  });
  dialog.addEventListener("cancel", event => canClose || event.preventDefault());
  dialog.addEventListener("close", () => {
    stop.abort();
    dialog.remove();
  });
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** A dialog that only tells something. */
export function inform(title, ...content) {
  ask({ title, content: [make("p", {}, ...content)], verb: "OK", act: () => {} });
}

/** A list of the texts that are not false. */
export const points = (...texts) => make("ul", {}, ...texts.filter(Boolean).map(text => make("li", {}, text)));

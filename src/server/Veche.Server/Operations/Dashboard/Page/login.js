// With authentication on, nothing is shown before a user has logged in.

import { bytesOfText, keyText } from "./bytes.js";
import { ask } from "./dialog.js";
import { call, whenLoginIsNeeded } from "./calls.js";
import { make, find } from "./dom.js";
import { session } from "./session.js";

/** A full login is a write. After this time the page goes on with the local one. */
const fullLoginMs = 4000;

let isOpen = false;
let handlers;

/** Who was logged in last, also after that session has ended. */
let lastUser = session.user;

/** The local login comes first, because it needs no majority and so refuses a wrong password at once. */
async function authenticate(name, password) {
  const local = await call("auth/authenticate", { name, password }, undefined, { headers: { "veche-login": "local" } });
  try {
    session.begin(name, (await call("auth/authenticate", { name, password }, undefined, { deadlineMs: fullLoginMs })).token, false);
  } catch (error) {
    // Any other failure leaves the cause to the overview: no leader, a full disk, a learner.
    if (error.isInvalid) throw error;
    session.begin(name, local.token, true);
  }
}

/** Asks for a name and a password, unless it is asking already. */
export function logIn() {
  if (isOpen) return;
  isOpen = true;
  const name = make("input", { name: "user", autocomplete: "username", autocapitalize: "off", required: true });
  const password = make("input", { name: "password", type: "password", autocomplete: "current-password", required: true });
  session.end();
  showUser();
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  handlers.onEnded();
  ask({
    title: "Log in to the cluster",
    content: [make("div", { class: "fields" }, make("label", {}, "User", name), make("label", {}, "Password", password))],
    verb: "Log in",
    canClose: false,
    act: async () => {
      // Authentication may have been turned off since the dialog opened.
      await authenticate(name.value, password.value).catch(error => {
        if (error.message !== "authentication is not enabled") throw error;
      });
      showUser();
      const isSameUser = name.value === lastUser;
      lastUser = name.value;
      await handlers.onLoggedIn(isSameUser);
    },
  }).addEventListener("close", () => { isOpen = false; });
}

function showUser() {
  find("#who").textContent = keyText(bytesOfText(session.user ?? ""));
  find("#who").hidden = find("#log-out").hidden = !session.token;
}

/**
 * @param onEnded called when a session ends, to take its data off the page.
 * @param onLoggedIn called after every login, with whether the user is the same as before.
 */
export function setUpLogin({ onEnded, onLoggedIn }) {
  handlers = { onEnded, onLoggedIn };
  whenLoginIsNeeded(logIn);
  find("#log-out").addEventListener("click", () => {
    // A user with a draft may refuse the reload, and is logged out all the same.
    logIn();
    location.reload();
  });
  showUser();
}

// The dialog that replaces a member. The server decides every step; the page asks for the next one until it is done.

import { ask, inform, points } from "./dialog.js";
import { call } from "./calls.js";
import { make } from "./dom.js";
import { memberLinks } from "./links.js";

const pauseMs = 1000;

const step = (request, signal) => call("veche/members/replace", request, signal);

export function replaceMember(history, id, refresh) {
  const old = history.members.get(id);
  if (id === history.cluster.self) {
    inform(`${old.name} cannot be replaced from here`,
      `${old.name} serves this page, and stops when it is removed. Use veche member replace, or another member's dashboard. `, memberLinks(history));
    return;
  }
  const name = make("input", { required: true, autocapitalize: "off", spellcheck: "false", placeholder: "m4" });
  const url = make("input", { type: "url", required: true, placeholder: `${old.peerUrls[0].split(":")[0]}://10.0.0.4:2380` });
  const fields = make("div", { class: "fields" }, make("label", {}, "Name of the new member", name), make("label", {}, "Its peer URL", url));
  ask({
    title: `Replace ${old.name}`,
    content: [fields, make("p", { class: "muted" }, "Nothing changes before you have seen the plan.")],
    verb: "Show the plan",
    act: async ({ stop }) => {
      const request = { old_id: id, name: name.value.trim(), peer_urls: [url.value.trim()] };
      confirmPlan(old, request, await step({ ...request, dry_run: true }, stop), refresh);
    },
  });
}

function confirmPlan(old, request, { plan = [], removes_old_first: removesOldFirst = false, resume_command: resume }, refresh) {
  ask({
    title: `Replace ${old.name} with ${request.name}`,
    content: [points(...plan)],
    verb: `Replace ${old.name}`,
    isDanger: removesOldFirst,
    act: async ({ stop, show }) => {
      const steps = make("ul");
      const command = make("pre", { hidden: true });
      const resumeCommand = make("code", {}, resume);
      show(steps, command, make("p", { class: "muted" }, "Closing this dialog pauses the replacement. To resume it later: ", resumeCommand));
      while (!stop.aborted) {
        const reply = await step({ ...request, may_remove_old_first: removesOldFirst }, stop).catch(error => {
          if (!error.isUnavailable) throw error;
          return { message: `Waiting: ${error.message}.` };
        });
        if (reply.is_done) return make("p", { class: "notice good" }, reply.message);
        if (steps.lastChild?.textContent !== reply.message) steps.append(make("li", {}, reply.message));
        // Setting the same text again would drop the selection of a user who is copying it.
        if (command.textContent !== (reply.start_command ?? "")) command.textContent = reply.start_command ?? "";
        command.hidden = !reply.start_command;
        if (reply.resume_command && resumeCommand.textContent !== reply.resume_command) resumeCommand.textContent = reply.resume_command;
        await refresh();
        await new Promise(done => setTimeout(done, pauseMs));
      }
      return null;
    },
  });
}

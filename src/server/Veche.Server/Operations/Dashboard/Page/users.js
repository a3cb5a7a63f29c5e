// Users and roles. Root sees all of them, any other user only its own.

import { bytesOfText, keyText } from "./bytes.js";
import { call } from "./calls.js";
import { make } from "./dom.js";
import { count, many } from "./format.js";
import { rangeOfPermission, rangeText } from "./ranges.js";
import { session } from "./session.js";
import { pagedTable } from "./table.js";

const maxShown = 100;
const accessOf = { READ: "read", WRITE: "write", READWRITE: "read and write" };
const nameText = name => keyText(bytesOfText(name));

function textList(texts) {
  if (texts.length === 0) return make("span", { class: "muted" }, "none");
  const rest = texts.length > maxShown ? make("li", { class: "muted" }, `and ${count(texts.length - maxShown)} more`) : null;
  return make("ul", {}, ...texts.slice(0, maxShown).map(text => make("li", { class: "bytes" }, text)), rest);
}

export async function loadUsers(signal) {
  const rolesOf = async name => (await call("auth/user/get", { name }, signal)).roles ?? [];
  const permissionsOf = async role => role === "root" ? ["everything"] : ((await call("auth/role/get", { role }, signal)).perm ?? [])
    .map(permission => `${accessOf[permission.permType ?? "READ"]}: ${rangeText(rangeOfPermission(permission))}`);

  const { enabled } = await call("auth/status", {}, signal);
  const isLimited = enabled && !(await rolesOf(session.user)).includes("root");
  const users = isLimited ? [session.user] : (await call("auth/user/list", {}, signal)).users ?? [];
  const roles = isLimited ? await rolesOf(session.user) : (await call("auth/role/list", {}, signal)).roles ?? [];
  const section = async (title, headings, items, textsOf) => make("section", { class: "panel" }, make("h2", {}, title),
    await pagedTable({ headings, items, nameOf: nameText, cellsOf: async name => [textList(await textsOf(name))], signal }));
  return [
    !enabled && make("p", { class: "notice warn" }, "Authentication is off: every client may read and change everything."),
    isLimited && make("p", { class: "notice" }, "Only a user with the role root sees other users and roles."),
    await section(isLimited ? "Your user" : many(users.length, "user"), ["User", "Roles"], users, async name => (await rolesOf(name)).map(nameText)),
    await section(isLimited ? "Your roles" : many(roles.length, "role"), ["Role", "Permissions"], roles, permissionsOf),
  ].filter(Boolean);
}

// Links to the dashboards of the other members.

import { make } from "./dom.js";

/** A member may advertise any URL, so only those of HTTP become links. */
export const dashboardOf = member => member.urls.filter(url => /^https?:\/\//.test(url)).map(url => `${url}/ui/`)[0];

/** @returns null when no other member has a URL. */
export function memberLinks(history) {
  const others = [...history.members.values()].filter(member => member.id !== history.cluster.self && dashboardOf(member));
  if (others.length === 0) return null;
  return make("span", { class: "links" }, "Other members:", ...others.flatMap(member => [" ", make("a", { href: dashboardOf(member) }, member.name)]));
}

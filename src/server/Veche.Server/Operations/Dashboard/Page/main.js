// Starts the page, and shows the part that the address names.

import { actionsFor } from "./actions.js";
import { ClusterPage } from "./cluster.js";
import { find, make } from "./dom.js";
import { at } from "./format.js";
import { headline } from "./health.js";
import { ClusterHistory } from "./history.js";
import { KeysPage } from "./keys.js";
import { loadLeases } from "./leases.js";
import { memberLinks } from "./links.js";
import { logIn, setUpLogin } from "./login.js";
import { Poller } from "./poll.js";
import { forgetPermissions, loadReadableRanges, mayAdminister, readLocally } from "./ranges.js";
import { session } from "./session.js";
import { clusterRoleOf } from "./standby.js";
import { ListPage } from "./table.js";
import { loadTop } from "./top.js";
import { loadUsage } from "./usage.js";
import { loadUsers } from "./users.js";

const history = new ClusterHistory();
const poller = new Poller(history, show);
const cluster = new ClusterPage(actionsFor(history, () => poller.refresh()));
const pages = {
  cluster: { show: () => cluster.show(history), leave: () => {} },
  keys: new KeysPage(),
  leases: new ListPage(find("#leases"), loadLeases),
  load: new ListPage(find("#load"), loadTop, 2000),
  space: new ListPage(find("#space"), loadUsage),
  users: new ListPage(find("#users"), loadUsers),
};

/** Why what any part of the page shows may be out of date; null when there is no reason. */
function caveat() {
  if (history.staleReason) return history.nowMs ? `This page shows the state as of ${at(history.seenAtMs)}: ${history.staleReason}.` : null;
  const { name } = history.self ?? { name: "This member" };
  if (history.self?.view.is_witness) return `${name} is a witness: it votes, and holds no keys.`;
  if (!history.leader) return `${name} has no leader, so its keys may be out of date. If it is only cut off, the others still serve.`;
  if (clusterRoleOf(history) === "standby") return "This cluster is a standby: it is read-only, and its keys may be older than the primary's.";
  if (clusterRoleOf(history) !== "primary") return `This cluster is ${clusterRoleOf(history)}, and refuses writes.`;
  if (history.self?.view.is_learner) return `${name} is a learner: it is read-only, and its keys may be out of date.`;
  return session.isLocal ? `You were logged in by ${name} alone: read-only, for 5 minutes.` : null;
}

function show() {
  const text = caveat();
  const banner = find("#trouble");
  if (banner.dataset.shown !== String(text)) {
    banner.dataset.shown = text;
    const again = session.isLocal && !history.isSelfLimited ? make("button", { class: "quiet", onclick: logIn }, "Log in again") : "";
    banner.replaceChildren(text ?? "", " ", memberLinks(history) ?? "", " ", again);
    banner.hidden = !text;
  }
  banner.classList.toggle("bad", Boolean(history.staleReason) || !history.leader || clusterRoleOf(history) !== "standby");
  document.body.toggleAttribute("data-stale", Boolean(history.staleReason));
  if (!history.staleReason && readLocally(Boolean(text))) showPermitted();
  pages.keys.showPermitted();
  showOffers();
  if (!find("#cluster").hidden) cluster.show(history);
  document.title = document.hidden ? "Veche" : `${headline(history)[1]} · Veche`;
}

/** Offers only what this member serves to this user. */
function showOffers() {
  const isServed = !history.isSelfLimited && !session.isLocal;
  find("#keys").classList.toggle("no-watch", !isServed);
  const forRoot = isServed && mayAdminister();
  const offered = { keys: !history.self?.view.is_witness, leases: isServed, load: forRoot, space: forRoot, users: isServed };
  for (const [name, isOffered] of Object.entries(offered)) find(`nav a[href="#${name}"]`).hidden = !isOffered;
}

/** When they cannot be read, the page offers what it did, and the keys page says why. */
const showPermitted = () => loadReadableRanges().then(show, show);

function route() {
  const [wanted, ...rest] = location.hash.slice(1).split("/");
  const shown = Object.hasOwn(pages, wanted) ? wanted : "cluster";
  for (const [name, page] of Object.entries(pages)) {
    find(`#${name}`).hidden = name !== shown;
    find(`nav a[href="#${name}"]`).toggleAttribute("aria-current", name === shown);
    if (name !== shown) page.leave();
  }
  pages[shown].show(rest);
}

setUpLogin({
  onEnded() {
    for (const page of Object.values(pages)) page.leave();
    pages.keys.clear();
    forgetPermissions();
    Object.assign(history, new ClusterHistory());
    cluster.show(history);
    poller.markStale("you are not logged in");
  },
  async onLoggedIn(isSameUser) {
    if (!isSameUser) pages.keys.forgetUser();
    forgetPermissions();

    // A poll that began before the login is refused.
    await poller.running;
    await poller.refresh();
    await showPermitted();
    pages.keys.clear();
    route();
  },
});
if (!location.hash || location.hash === "#cluster") route();
await poller.start();
await showPermitted();
addEventListener("hashchange", route);
route();
document.documentElement.dataset.ready = "true";

// Maps the URL's fragment to a view, and wires up the sidebar.

import { setToken } from "./api.js";
import { find } from "./dom.js";
import { parseLocation, savedScroll } from "./location.js";
import { show, togglePause } from "./page.js";
import { aclsView } from "./views/acls.js";
import { clientsView, groupClientsView, topicClientsView } from "./views/clients.js";
import { clusterView } from "./views/cluster.js";
import { brokerConfigsView, configsView } from "./views/configs.js";
import { eventsView } from "./views/events.js";
import { consumersView, groupView, groupsView } from "./views/groups.js";
import { recordView } from "./views/record.js";
import { recordsView } from "./views/records.js";
import { subjectView, subjectsView } from "./views/schemas.js";
import { searchView } from "./views/search.js";
import { topicView, topicsView } from "./views/topics.js";
import { transactionsView } from "./views/transactions.js";

/** @import {Query} from "./location.js" */
/** @import {View} from "./page.js" */

/** @type {Map<string | undefined, (topic: string, query: Query) => View>} */
const topicTabs = new Map(Object.entries({
  records: recordsView, search: searchView, consumers: consumersView, clients: topicClientsView, configs: configsView,
}));

/**
 * @param {(string | undefined)[]} segments the second is a name, escaped for a URL
 * @param {Query} query
 */
function viewFor([section, key, tab, partition, offset], query) {
  switch (section) {
    case "topics":
      if (!key) return topicsView();
      if (tab === "records" && partition && offset) return recordView(key, partition, offset, query);
      return (topicTabs.get(tab) ?? topicView)(key, query);
    case "brokers":
      return brokerConfigsView(key ?? "");
    case "schemas":
      return key ? subjectView(key, tab) : subjectsView();
    case "acls":
      return aclsView();
    case "groups":
      return key === undefined ? groupsView() : tab === "clients" ? groupClientsView(key, query) : groupView(key);
    case "clients":
      return clientsView(query);
    case "transactions":
      return transactionsView(query);
    case "events":
      return eventsView();
    default:
      return clusterView();
  }
}

function route() {
  if (location.hash.startsWith("#token=")) {
    setToken(location.hash.slice("#token=".length));
    history.replaceState(null, "", "#/");
  }
  const { segments, query } = parseLocation();
  const current = segments[0] === "brokers" ? "" : segments[0] ?? "";
  for (const link of document.querySelectorAll("#sidebar nav a")) {
    link.ariaCurrent = link.getAttribute("href") === "#/" + current ? "page" : null;
  }
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  show(viewFor(segments, query), savedScroll());
}

const themes = ["auto", "light", "dark"];
const themeKey = "barnabas-console-theme";

/** @param {string} theme */
function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  find("#theme").textContent = "Theme: " + theme;
  localStorage.setItem(themeKey, theme);
}

find("#theme").onclick = () => setTheme(themes[(themes.indexOf(localStorage.getItem(themeKey) ?? "") + 1) % themes.length]);
find("#pause").onclick = () => (find("#pause").ariaPressed = String(togglePause()));
find("#skip").onclick = () => find("main").focus();
addEventListener("hashchange", () => {
  route();
  find("main").focus({ preventScroll: true });
  scrollTo(0, 0);
});
addEventListener("keydown", (event) => {
  const filter = find("input[type=search]");
  if (event.key === "/" && filter && !document.activeElement?.matches("input, textarea, select")) {
    event.preventDefault();
    filter.focus();
  }
});
history.scrollRestoration = "manual"; // a view has no height until its data has arrived
setTheme(localStorage.getItem(themeKey) ?? themes[0]);
route();

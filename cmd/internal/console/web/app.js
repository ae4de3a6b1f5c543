// Maps the URL's fragment to a view, and wires up the sidebar.

import { setToken } from "./api.js";
import { find } from "./dom.js";
import { show, togglePause } from "./page.js";
import { aclsView } from "./views/acls.js";
import { clusterView } from "./views/cluster.js";
import { brokerConfigsView, configsView } from "./views/configs.js";
import { eventsView } from "./views/events.js";
import { consumersView, groupView, groupsView } from "./views/groups.js";
import { recordsView } from "./views/records.js";
import { subjectView, subjectsView } from "./views/schemas.js";
import { searchView } from "./views/search.js";
import { topicView, topicsView } from "./views/topics.js";
import { transactionsView } from "./views/transactions.js";

/** @type {Map<string | undefined, typeof topicView>} */
const topicTabs = new Map(Object.entries({ records: recordsView, search: searchView, consumers: consumersView, configs: configsView }));

/**
 * @param {string} section
 * @param {string | undefined} key a name, escaped for a URL
 * @param {string | undefined} tab
 */
function viewFor(section, key, tab) {
  switch (section) {
    case "topics":
      if (!key) return topicsView();
      return (topicTabs.get(tab) ?? topicView)(key);
    case "brokers":
      return brokerConfigsView(key ?? "");
    case "schemas":
      return key ? subjectView(key, tab) : subjectsView();
    case "acls":
      return aclsView();
    case "groups":
      return key === undefined ? groupsView() : groupView(key);
    case "transactions":
      return transactionsView();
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
  const [, section = "", key, tab] = location.hash.split("/");
  const current = section === "brokers" ? "" : section;
  for (const link of document.querySelectorAll("#sidebar nav a")) {
    link.ariaCurrent = link.getAttribute("href") === "#/" + current ? "page" : null;
  }
  show(viewFor(section, key, tab));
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
setTheme(localStorage.getItem(themeKey) ?? themes[0]);
route();

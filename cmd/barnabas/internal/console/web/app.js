// Maps the URL's fragment to a view, and wires up the sidebar.

import { setToken } from "./api.js";
import { find } from "./dom.js";
import { show, togglePause } from "./page.js";
import { clusterView } from "./views/cluster.js";
import { eventsView } from "./views/events.js";
import { groupView, groupsView } from "./views/groups.js";
import { recordsView } from "./views/records.js";
import { configsView, topicView, topicsView } from "./views/topics.js";
import { transactionsView } from "./views/transactions.js";

/**
 * @param {string} section
 * @param {string | undefined} key a name, escaped for a URL
 * @param {string | undefined} tab
 */
function viewFor(section, key, tab) {
  switch (section) {
    case "topics":
      if (!key) return topicsView();
      return tab === "records" ? recordsView(key) : tab === "configs" ? configsView(key) : topicView(key);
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
  for (const link of document.querySelectorAll("#sidebar nav a")) {
    link.ariaCurrent = link.getAttribute("href") === "#/" + section ? "page" : null;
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

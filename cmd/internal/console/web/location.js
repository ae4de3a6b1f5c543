// Keeps a view's state in the URL's fragment, so that Back, a reload and a link restore it.

/** @typedef {Record<string, string>} Query */

/** Returns the segments of the fragment's path, still escaped, and its query. */
export function parseLocation() {
  const [path, ...rest] = location.hash.split("?");
  return { segments: path.split("/").slice(1), query: Object.fromEntries(new URLSearchParams(rest.join("?"))) };
}

/**
 * Returns a query as it is written in a URL, without its empty parameters.
 * @param {Query} query
 */
export function formatQuery(query) {
  return String(new URLSearchParams(Object.entries(query).filter(([, value]) => value)));
}

/**
 * Puts a query into the URL, without showing the view again.
 * @param {Query} query
 * @param {boolean} [isNewEntry] whether Back returns to the previous query
 */
export function saveQuery(query, isNewEntry = false) {
  const text = formatQuery(query);
  const hash = location.hash.split("?")[0] + (text && "?" + text);
  if (isNewEntry && hash !== location.hash) history.pushState({}, "", hash);
  else history.replaceState(history.state, "", hash);
}

/**
 * Returns the fields of a form. A checkbox that is not checked is absent.
 * @param {HTMLFormElement} form
 * @returns {Query}
 */
export function formQuery(form) {
  return Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, String(value)]));
}

addEventListener("scroll", debounce(() => history.replaceState({ scrollY }, "")));

/** Returns the scroll position that the current history entry had. */
export function savedScroll() {
  return Number(history.state?.scrollY ?? 0);
}

/**
 * Delays an action until its calls pause, because browsers limit the rate of history updates.
 * @param {() => void} action
 */
export function debounce(action) {
  let timer = 0;
  return () => {
    const { hash } = location;
    clearTimeout(timer);
    timer = setTimeout(() => hash === location.hash && action(), 150);
  };
}

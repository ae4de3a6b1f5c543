// Builds elements from data and updates the page in place. Strings only ever become text nodes and
// attribute values.

/** @typedef {Node | string | number | false | null | undefined | Children} Child */
/** @typedef {{[index: number]: Child, length: number}} Children */
/** @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)>} Attributes */

const svgTags = new Set(["svg", "g", "text", "path", "line", "rect", "circle", "title"]);
const handlers = /** @type {const} */ (["onclick", "oninput", "onchange", "onsubmit"]);

/**
 * Escapes the characters that are invisible or that reorder the text around them.
 * @param {string} text
 */
function visible(text) {
  return text.replace(/[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u200b\u202a-\u202e\u2066-\u2069\ufeff]/g,
    (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"));
}

/**
 * Creates an element. A tag may have classes, as in "span.badge.ok". An attribute that is false or
 * undefined is omitted, and data-key identifies the element among its siblings for patch.
 * @param {string} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 * @returns {HTMLElement}
 */
export function h(tag, attributes = {}, ...children) {
  const [name, ...classes] = tag.split(".");
  const element = /** @type {HTMLElement} */ (
    svgTags.has(name) ? document.createElementNS("http://www.w3.org/2000/svg", name) : document.createElement(name));
  if (classes.length) element.setAttribute("class", classes.join(" "));
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === "function") Object.assign(element, { [key]: value });
    else if (value !== false && value !== undefined) element.setAttribute(key, value === true ? "" : String(value));
  }
  append(element, children);
  return element;
}

/**
 * @param {Element} parent
 * @param {Child} child
 */
function append(parent, child) {
  if (child instanceof Node) parent.append(child);
  else if (Array.isArray(child)) for (const c of child) append(parent, c);
  else if (child || child === 0) parent.append(visible(String(child)));
}

/**
 * Makes an element's content equal to children. It keeps the nodes that still apply, and with them
 * the focus, the selection, scroll positions and typed text.
 * @param {HTMLElement} element
 * @param {Child} children
 */
export function patch(element, children) {
  const focused = document.activeElement;
  patchChildren(element, h("div", {}, children));
  if (focused instanceof HTMLElement && focused.isConnected && focused !== document.activeElement) {
    focused.focus({ preventScroll: true }); // moving an element drops its focus
  }
}

/** @param {Node} parent */
function childrenByKey(parent) {
  /** @type {Map<string, ChildNode>} */
  const children = new Map();
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const node of parent.childNodes) {
    const key = node.nodeName + (node instanceof Element ? node.getAttribute("data-key") : "");
    const count = counts.get(key) ?? 0;
    counts.set(key, count + 1);
    children.set(`${count} ${key}`, node);
  }
  return children;
}

/**
 * @param {Node} current
 * @param {Node} wanted
 */
function patchChildren(current, wanted) {
  const old = childrenByKey(current);
  const fresh = childrenByKey(wanted);
  for (const [key, node] of old) if (!fresh.has(key)) node.remove();
  let position = current.firstChild;
  for (const [key, node] of fresh) {
    const kept = old.get(key);
    if (kept) patchNode(kept, node);
    if (kept && kept === position) position = kept.nextSibling;
    else current.insertBefore(kept ?? node, position);
  }
}

/**
 * @param {Node} current
 * @param {Node} wanted
 */
function patchNode(current, wanted) {
  if (!(current instanceof Element && wanted instanceof Element)) {
    if (current.nodeValue !== wanted.nodeValue) current.nodeValue = wanted.nodeValue;
    return;
  }
  for (const name of current.getAttributeNames()) if (!wanted.hasAttribute(name)) current.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (current.getAttribute(name) !== value) current.setAttribute(name, value);
  const [kept, fresh] = /** @type {HTMLElement[]} */ ([current, wanted]); // SVG elements have these handlers too
  for (const name of handlers) if (kept[name] !== fresh[name]) Object.assign(kept, { [name]: fresh[name] });
  if (current.firstChild || wanted.firstChild) patchChildren(current, wanted);
}

/**
 * Returns an element of index.html.
 * @param {string} selector
 */
export function find(selector) {
  return /** @type {HTMLElement} */ (document.querySelector(selector));
}

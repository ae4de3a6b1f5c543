"use strict";
// Filters the timeline like sim.LogFilter does the event log. The fragment of the address holds the
// filter, so that a link can share it.
const form = document.querySelector("form");
const subjects = JSON.parse(form.dataset.subjects);
const rows = [...document.querySelectorAll("li[data-s]")].map(element => ({
  element, subject: subjects[element.dataset.s], seconds: Number(element.firstChild.textContent),
  isUnfiltered: element.matches(".fault, .broken"),
}));
const inputs = [...form.querySelectorAll("input")];

function mentions(text, name, suffix = "") {
  return new RegExp(`(^|[^\\w-])${name.replace(/[^\w ]/g, "\\$&")}${suffix}($|[^\\w-])`).test(text);
}

function matches(row, filter) {
  const times = [row.seconds, Number(row.seconds.toFixed(6))]; // the event log rounds to microseconds
  if (filter.from && Math.max(...times) < Number(filter.from) || filter.to && Math.min(...times) > Number(filter.to)) return false;
  if (row.isUnfiltered) return true;
  const subject = row.subject;
  const message = subject.request || subject.partition ? "" : row.element.textContent.slice(row.element.firstChild.textContent.length);
  const has = (field, name = filter[field]) => !name || (subject[field] ?? []).includes(name) || mentions(message, name);
  const node = filter.node.toLowerCase().replace(/-(?=\d+$)/, " ");
  const isIndex = /^\d+$/.test(filter.partition);
  return (!filter.errors || subject.error !== undefined) &&
    (has("node", node) || (subject.node ?? []).some(name => [node, filter.node.toLowerCase()].includes(name.toLowerCase()))) &&
    has("group") && has("transaction") &&
    (has("request") || (subject.request ?? []).some(name => name.toLowerCase() === filter.request.toLowerCase())) &&
    (has("topic") || mentions(message, filter.topic, "-\\d+")) &&
    (isIndex && !filter.topic
      ? (subject.partition ?? []).some(name => name.endsWith(`-${filter.partition}`))
      : has("partition", isIndex ? `${filter.topic}-${filter.partition}` : filter.partition));
}

function apply() {
  const filter = Object.fromEntries(inputs.map(i => [i.name, i.type === "checkbox" ? (i.checked ? "1" : "") : i.value.trim()]));
  const set = Object.entries(filter).filter(([, value]) => value);
  let count = 0;
  for (const row of rows) {
    row.element.hidden = !matches(row, filter);
    count += !row.element.hidden;
  }
  for (const gap of document.querySelectorAll("main details")) {
    gap.open = set.length > 0;
    gap.parentElement.hidden = !gap.querySelector("li:not([hidden])");
  }
  document.body.classList.toggle("filtered", set.length > 0);
  form.querySelector("output").textContent = set.length > 0 ? `${count} of ${rows.length} events match. Faults and the violation are filtered only by time.` : "";
  history.replaceState(null, "", `#${new URLSearchParams(set)}`);
}

function load() {
  const saved = new URLSearchParams(location.hash.slice(1));
  for (const input of inputs) {
    if (input.type === "checkbox") input.checked = saved.has(input.name);
    else input.value = saved.get(input.name) ?? "";
  }
  form.dispatchEvent(new Event("input"));
}

for (const input of inputs.filter(i => i.type === "search")) {
  const list = form.appendChild(document.createElement("datalist"));
  list.id = `${input.name}-names`;
  input.setAttribute("list", list.id);
  for (const name of [...new Set(subjects.flatMap(s => s[input.name] ?? []))].sort()) list.append(new Option(name));
}
form.hidden = false;
form.addEventListener("input", apply);
form.addEventListener("submit", event => event.preventDefault());
window.addEventListener("hashchange", load);
if (location.hash) load();

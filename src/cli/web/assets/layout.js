// Shows a patch side by side, hides files and changes of white space, and says what is out of sight.

import { pathOf } from "./dom.js";

const SETTING = "side by side";
const NAMED_FILES = 3;

/** @param {string} id */
const isOn = (id) => !!document.querySelector(`#${id}:checked`);

// Returns what the page has folded or hidden, in words. Empty if it shows everything.
export function hiddenInWords() {
  const folded = [...document.querySelectorAll(".files .file")].filter((it) => it.matches("[data-folded]:not([open], [data-opened])"));
  const others = folded.length > NAMED_FILES ? ` and ${folded.length - NAMED_FILES} more` : "";
  const lines = isOn("hide-space") ? document.querySelectorAll(".files .added.respaced").length : 0;
  const sentences = [];
  if (folded.length) sentences.push(`Folded: ${folded.slice(0, NAMED_FILES).map(pathOf).join(", ")}${others}.`);
  if (lines) sentences.push(`Hidden: changes of white space in ${lines} line${lines === 1 ? "" : "s"}.`);
  const filtered = document.querySelectorAll(".files .file[hidden]").length;
  if (filtered) sentences.push(`Filtered out: ${filtered} file${filtered === 1 ? "" : "s"}.`);
  return sentences.join(" ");
}

function showHidden() {
  const note = document.getElementById("hidden");
  if (note) note.textContent = hiddenInWords();
}

// Returns the rows of a table as they follow each other in two columns. The elements keep their order.
/** @param {HTMLTableElement} table */
function inPairs(table) {
  /** @type {HTMLTableRowElement[][]} Each line with what stands below it. */
  const lines = [];
  for (const row of table.rows) {
    if (lines.length && (row.matches(".said") || (row.matches(".hunk") && row.textContent.startsWith("\\")))) lines.at(-1).push(row);
    else lines.push([row]);
  }
  /** @type {HTMLTableRowElement[]} */
  const ordered = [];
  /** @type {HTMLTableRowElement[][]} */
  const left = [];
  for (const line of lines) {
    if (line[0].matches(".removed")) {
      if (line[0].matches(".hides-space .respaced")) ordered.push(...line);
      else left.push(line);
    } else if (line[0].matches(".added:not(.hides-space .respaced)")) {
      const partner = left.shift() ?? [];
      ordered.push(...partner.slice(0, 1), line[0], ...partner.slice(1), ...line.slice(1));
    } else {
      ordered.push(...left.splice(0).flat(), ...line);
    }
  }
  return [...ordered, ...left.flat()];
}

/** @param {Element} file */
function arrange(file) {
  const table = file.querySelector("table");
  // A new or a removed file has only one side.
  const isSplit = isOn("side-by-side") && !!table.querySelector(".kept, .removed") && !!table.querySelector(".kept, .added");
  table.classList.toggle("split", isSplit);
  if (!isSplit) return;
  for (const [index, row] of inPairs(table).entries()) {
    row.style.order = String(index);
    if (row.matches(".kept, .added.respaced") && row.cells.length === 3) row.append(row.cells[2].cloneNode(true));
  }
  file.dispatchEvent(new Event("arranged", { bubbles: true }));
}

// Only the files near the screen are arranged, so that a long patch opens as fast as in one column.
const near = new IntersectionObserver(
  (entries) => {
    for (const { target } of entries.filter((it) => it.isIntersecting)) {
      near.unobserve(target);
      arrange(target);
    }
  },
  { rootMargin: "100% 0px" },
);

function filterFiles() {
  const parts = document.querySelector("#filter")?.value.trim().toLowerCase().split("*") ?? [];
  const links = document.querySelectorAll(".tree a");
  for (const [index, file] of document.querySelectorAll(".files .file").entries()) {
    file.hidden = links[index].hidden = !parts.every((part) => pathOf(file).toLowerCase().includes(part));
  }
}

function apply() {
  filterFiles();
  document.body.classList.toggle("hides-space", isOn("hide-space"));
  document.querySelectorAll(".files .file").forEach((file) => near.observe(file));
  showHidden();
}

// Only this choice is remembered, because no saved state may hide a line.
function rememberColumns() {
  const box = document.querySelector("#side-by-side");
  if (!box) return;
  try {
    box.checked = localStorage.getItem(SETTING) === "true";
    box.addEventListener("change", () => localStorage.setItem(SETTING, String(box.checked)));
  } catch {
    // The browser stores nothing for this page, so it starts with one column.
  }
}

document.addEventListener("input", ({ target }) => target instanceof Element && target.matches(".option input") && apply());
for (const event of ["expanded", "inserted"]) {
  document.addEventListener(event, ({ target }) => target instanceof Element && arrange(target));
}
document.addEventListener(
  "toggle",
  ({ target }) => {
    if (!(target instanceof HTMLDetailsElement && target.matches("[data-folded][open]"))) return;
    target.toggleAttribute("data-opened", true);
    showHidden();
  },
  true,
);
// An update replaces the patch of a reader who is no reviewer.
document.addEventListener("refreshed", () => document.getElementById("desk") || apply());
rememberColumns();
apply();

// Helps to read a patch: shows the rest of a file, and which file is on the screen.

import { pathOf } from "./dom.js";

// How many lines one step adds at each end of a gap.
const STEP = 20;

/**
 * @param {number} old
 * @param {number} number
 * @param {string} text
 */
function keptRow(old, number, text) {
  const row = Object.assign(document.createElement("tr"), { className: "kept" });
  for (const it of [old, number]) row.appendChild(document.createElement("th")).append(String(it));
  const sign = Object.assign(document.createElement("span"), { className: "sign", textContent: " " });
  row.appendChild(document.createElement("td")).append(sign, text);
  return row;
}

// Returns the lines of the new file. `null` if it is too large, or no text.
/** @param {HTMLDetailsElement} file */
async function linesOf(file) {
  const path = encodeURIComponent(pathOf(file));
  const response = await fetch(`${file.closest("#patch").dataset.files}?path=${path}`).catch(Response.error);
  if (!response.ok) return null;
  /** @type {string[]} */
  const received = await response.json();
  return "crlf" in file.dataset ? received.map((line) => line.replace(/\\u\{d\}$/, "")) : received;
}

// Returns the number of the first new line below the heading of a hunk. NaN for other rows.
/** @param {HTMLTableRowElement} row */
function startOfHunk(row) {
  const heading = row.matches(".hunk") && row.textContent.match(/^@@ -\S+ \+(\d+)(,0)?/);
  return Number(row.dataset.start ?? (heading ? Number(heading[1]) + (heading[2] ? 1 : 0) : NaN));
}

// Adds some unchanged lines at both ends of the gap that a heading stands for. Without one, adds all.
/**
 * @param {HTMLTableSectionElement} body
 * @param {string[]} lines
 * @param {HTMLTableRowElement | null} heading
 */
function fillGaps(body, lines, heading) {
  let next = 1;
  // How far the old numbers are ahead of the new ones.
  let lead = 0;
  /** @type {(first: number, end: number) => HTMLTableRowElement[]} */
  const rowsOf = (first, end) => lines.slice(first - 1, end - 1).map((text, index) => keptRow(first + index + lead, first + index, text));
  for (const row of [...body.rows]) {
    const isEnd = row.matches(".end");
    const start = isEnd ? lines.length + 1 : startOfHunk(row);
    if (row === heading && start - next > 2 * STEP) {
      if (next > 1) row.before(...rowsOf(next, next + STEP));
      if (!isEnd) row.after(...rowsOf(start - STEP, start));
      row.dataset.start = String(start - STEP);
      row.cells[2].textContent = "…";
    } else if (start && (!heading || row === heading)) {
      for (const kept of rowsOf(next, start)) row.before(kept);
      row.remove();
    }
    if (start) next = start;
    if (row.matches(".kept, .added")) next++;
    lead += Number(row.matches(".removed")) - Number(row.matches(".added"));
    // Its neighbours would hide that lines are missing between them.
    row.classList.remove("idle");
  }
  if (!heading) for (const kept of rowsOf(next, Infinity)) body.append(kept);
}

/** @param {HTMLButtonElement} button */
async function expand(button) {
  const file = button.closest(".file");
  const heading = button.closest("tr");
  button.disabled = true;
  const lines = await linesOf(file);
  if (!lines) return file.querySelector("summary .expand").replaceChildren("The file cannot be shown");
  const table = file.querySelector("table");
  const anchor = heading?.nextElementSibling ?? file.querySelector(".added, .removed");
  const top = anchor?.getBoundingClientRect().top;
  fillGaps(table.tBodies[0] ?? table.createTBody(), lines, heading);
  file.open = true;
  if (heading) button.disabled = false;
  else button.remove();
  // The change stays where she was reading it.
  if (top > 0) scrollBy(0, anchor.getBoundingClientRect().top - top);
  file.dispatchEvent(new Event("expanded", { bubbles: true }));
}

// Highlights the file at the top of the screen in the list of files.
const onScreen = new IntersectionObserver(
  (entries) => {
    for (const { target, isIntersecting } of entries) {
      /** @type {HTMLAnchorElement | null} */
      const link = document.querySelector(`.tree a[href="#${target.id}"]`);
      link?.classList.toggle("present", isIntersecting);
      const tree = link?.closest(".tree");
      if (link && isIntersecting) tree.scrollTop = link.offsetTop - tree.clientHeight / 2;
    }
  },
  { rootMargin: "-2% 0px -97% 0px" },
);

// The browser lays out only the files on the screen, and needs a guess for the height of the others.
const heights = new CSSStyleSheet();
document.adoptedStyleSheets = [heights];
let heightRules = "";

function prepareFiles() {
  const all = [...document.querySelectorAll(".files .file")];
  all.forEach((file) => onScreen.observe(file));
  const rules = all.map((file) => `#${file.id} { --lines: ${Number(file.dataset.lines)} }`).join("\n");
  if (rules !== heightRules) heights.replaceSync((heightRules = rules));
}

document.addEventListener("click", ({ target }) => {
  if (!(target instanceof Element)) return;
  if (target instanceof HTMLButtonElement && target.matches(".expand")) expand(target);
  const address = target.closest("a[href^='#']")?.hash;
  const file = address && document.getElementById(address.slice(1))?.closest(".file");
  if (file) file.open = true;
});
document.addEventListener("refreshed", prepareFiles);
prepareFiles();

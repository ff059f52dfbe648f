// Helps to read a patch: shows the rest of a file, and which file is on the screen.

import { pathOf } from "./dom.js";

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

// Adds the unchanged lines around the hunks of a file.
/** @param {HTMLButtonElement} button */
async function expand(button) {
  const file = button.closest(".file");
  const path = encodeURIComponent(pathOf(file));
  button.disabled = true;
  const response = await fetch(`${file.closest("#patch").dataset.files}?path=${path}`).catch(Response.error);
  if (!response.ok) {
    button.textContent = "The file cannot be shown";
    return;
  }
  /** @type {string[]} */
  const received = await response.json();
  const lines = "crlf" in file.dataset ? received.map((it) => it.replace(/\\u\{d\}$/, "")) : received;
  const table = file.querySelector("table");
  const body = table.tBodies[0] ?? table.createTBody();
  const firstChange = file.querySelector(".added, .removed");
  const top = firstChange?.getBoundingClientRect().top;
  let [old, next] = [1, 1];
  /** @param {number} end */
  const rowsUpTo = (end) => {
    const rows = document.createDocumentFragment();
    while (next < end && next <= lines.length) rows.append(keptRow(old++, next, lines[next++ - 1]));
    return rows;
  };
  for (const row of [...body.rows]) {
    const head = row.matches(".hunk") && row.textContent.match(/^@@ -\S+ \+(\d+)(,0)?/);
    if (head) row.replaceWith(rowsUpTo(Number(head[1]) + (head[2] ? 1 : 0)));
    if (row.matches(".kept, .removed")) old++;
    if (row.matches(".kept, .added")) next++;
  }
  body.append(rowsUpTo(Infinity));
  file.open = true;
  button.remove();
  // The change stays where she was reading it.
  if (top > 0) scrollBy(0, firstChange.getBoundingClientRect().top - top);
  file.dispatchEvent(new Event("expanded", { bubbles: true }));
}

// Highlights the file at the top of the screen in the list of files.
const onScreen = new IntersectionObserver(
  (entries) => {
    for (const { target, isIntersecting } of entries) {
      /** @type {HTMLAnchorElement | null} */
      const link = document.querySelector(`.tree a[href="#${target.id}"]`);
      link?.classList.toggle("present", isIntersecting);
      const tree = link?.parentElement;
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

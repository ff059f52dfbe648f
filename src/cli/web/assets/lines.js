// The files and lines of the patch, and which lines are selected.

import { element, isOnScreen, pathOf } from "./dom.js";

export const LINE = "tr.kept, tr.added, tr.removed";
export const files = [...document.querySelectorAll(".files .file")];
export const shownFiles = () => files.filter((file) => !file.hidden);

/** @param {string} path */
export const fileAt = (path) => files.find((it) => pathOf(it) === path);

/** @param {HTMLTableRowElement} row */
export const isRemoved = (row) => row.classList.contains("removed");
/** @param {HTMLTableRowElement} row */
export const numberOf = (row) => Number(row.cells[isRemoved(row) ? 0 : 1].textContent);
/** @param {HTMLTableRowElement} row */
export const sourceOf = (row) => row.cells[2].textContent.slice(1);
/** @param {HTMLDetailsElement} file */
export const rowsOf = (file) => [...file.querySelectorAll(LINE)];
/** @param {HTMLDetailsElement} file */
export const visibleRowsOf = (file) => rowsOf(file).filter((row) => !row.matches(".hides-space :is(.removed.respaced, .idle)"));

// A renewal or a revision moves lines, so the nearest one with the same text counts.
/**
 * @param {HTMLTableRowElement[]} rows
 * @param {number} number
 * @param {string} source
 */
export function nearestRow(rows, number, source) {
  const same = rows.filter((row) => sourceOf(row) === source);
  return same.sort((a, b) => Math.abs(numberOf(a) - number) - Math.abs(numberOf(b) - number))[0];
}

// Puts a box below `row`, or else at the top of its file, or below the patch.
/**
 * @param {Element} box
 * @param {HTMLDetailsElement} [file]
 * @param {Element} [row]
 */
export function insertBox(box, file, row) {
  if (row) {
    while (row.nextElementSibling?.matches(".said")) row = row.nextElementSibling;
    row.after(element("tr", "said", Object.assign(element("td", "", box), { colSpan: 3 })));
  } else if (file) {
    file.querySelector("table").before(box);
  } else {
    (document.getElementById("elsewhere") ?? document.getElementById("patch")).append(box);
  }
  if (!file) return;
  file.open = true;
  file.dispatchEvent(new Event("inserted", { bubbles: true }));
}

/** @param {Element} box */
export const removeBox = (box) => (box.parentElement?.matches(".said > td") ? box.closest("tr") : box).remove();

// Either the rows from `anchor` to `cursor` are selected, or a thread.
export const selection = {
  /** @type {HTMLDetailsElement | null} The file that she has gone to, which may have no line to select. */
  file: null,
  /** @type {HTMLElement | null} */
  thread: null,
  /** @type {HTMLTableRowElement | null} */
  anchor: null,
  /** @type {HTMLTableRowElement | null} */
  cursor: null,
  /** @type {HTMLTableRowElement[]} */
  rows: [],
};

export function clearSelection() {
  for (const row of selection.rows) row.classList.remove("selected");
  selection.thread?.classList.remove("present");
  Object.assign(selection, { file: null, thread: null, cursor: null, rows: [] });
}

// Returns the selected line or thread, if she can see it. The keys act on nothing else.
export function visibleSelection() {
  const selected = selection.thread ?? selection.cursor;
  return selected?.checkVisibility() && isOnScreen(selected) ? selected : undefined;
}

/** @param {HTMLElement} thread */
export function selectThread(thread) {
  clearSelection();
  selection.thread = thread;
  thread.classList.add("present");
}

/**
 * @param {HTMLTableRowElement} row
 * @param {boolean} extend
 */
export function select(row, extend) {
  const file = row.closest(".file");
  if (!extend || !selection.cursor || selection.anchor.closest(".file") !== file) selection.anchor = row;
  clearSelection();
  selection.cursor = row;
  selection.rows = [row];
  if (selection.anchor !== row) {
    const rows = visibleRowsOf(file);
    const ends = [rows.indexOf(selection.anchor), rows.indexOf(row)];
    selection.rows = rows.slice(Math.max(0, Math.min(...ends)), Math.max(...ends) + 1);
    // A range that reaches a removed line, and no added one, is on the old side.
    const edges = [selection.anchor, row];
    if (edges.some(isRemoved) && !edges.some((edge) => edge.matches(".added"))) selection.rows = selection.rows.filter(isRemoved);
  }
  for (const it of selection.rows) it.classList.add("selected");
}

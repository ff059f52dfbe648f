// Moves through the files and lines of the patch, and marks files as read.

import { explain, post, say, start } from "./desk.js";
import { isOnScreen, neighbourOf } from "./dom.js";
import { LINE, clearSelection, files, select, selection, shownFiles, visibleRowsOf, visibleSelection } from "./lines.js";

const links = [...document.querySelectorAll(".tree a")];
/** @param {HTMLDetailsElement} file */
export const linkOf = (file) => links[Number(file.id.slice("file-".length))];
/** @param {HTMLDetailsElement} file */
export const markOf = (file) => file.querySelector(".read input");

/** @param {HTMLDetailsElement} file */
function showMark(file) {
  linkOf(file).classList.toggle("is-read", markOf(file).checked);
}

// Only this action folds a file. A saved mark does not, because any program can save one.
/**
 * @param {HTMLDetailsElement} file
 * @param {boolean} isRead
 */
export function mark(file, isRead) {
  markOf(file).checked = isRead;
  file.open = !isRead;
  if (isRead && file.getBoundingClientRect().top < 0) file.scrollIntoView();
  showMark(file);
  file.dispatchEvent(new Event("marked", { bubbles: true }));
  post("read", [markOf(file).dataset.digest, isRead]).catch((error) => say("bad", explain(error)));
}

function presentFile() {
  if (selection.file && isOnScreen(selection.file)) return selection.file;
  const selected = selection.thread ?? selection.cursor;
  const file = selected?.closest(".file");
  if (file && isOnScreen(file.open ? selected : file)) return file;
  return shownFiles().find((file) => file.getBoundingClientRect().bottom > 48) ?? shownFiles().at(-1);
}

/**
 * @param {HTMLDetailsElement} file
 * @param {number} step
 */
const fileBeside = (file, step) => shownFiles()[shownFiles().indexOf(file) + step];

/** @param {HTMLDetailsElement | undefined} file */
export function goToFile(file) {
  if (!file) return;
  const row = file.open && visibleRowsOf(file)[0];
  if (row) select(row, false);
  else clearSelection();
  selection.file = file;
  file.scrollIntoView();
}

/** @param {number} step */
export function stepFile(step) {
  const present = presentFile();
  const isBelow = !selection.file && !selection.cursor && !selection.thread && present?.getBoundingClientRect().top > 48;
  goToFile(isBelow && step > 0 ? present : fileBeside(present, step));
}

/**
 * @param {number} step
 * @param {boolean} extend
 */
export function stepLine(step, extend) {
  const { cursor, thread } = selection;
  const open = shownFiles().filter((file) => file.open && file.querySelector(LINE));
  let row;
  if (thread && visibleSelection()) {
    row = neighbourOf(open.flatMap(visibleRowsOf), thread, step);
  } else if (cursor && isOnScreen(cursor) && open.includes(cursor.closest(".file"))) {
    const file = cursor.closest(".file");
    const rows = visibleRowsOf(file);
    const neighbour = open[open.indexOf(file) + step];
    row = rows[rows.indexOf(cursor) + step] ?? (neighbour && visibleRowsOf(neighbour).at(step > 0 ? 0 : -1));
  } else {
    const file = open.find((it) => it.getBoundingClientRect().bottom > 72);
    row = file && visibleRowsOf(file).find((it) => it.getBoundingClientRect().top > 44);
  }
  if (!row) return;
  select(row, extend);
  row.scrollIntoView({ block: "nearest" });
}

export function markAndGoOn() {
  const file = presentFile();
  if (!file) return;
  mark(file, !markOf(file).checked);
  if (!file.open) goToFile(fileBeside(file, 1));
}

export function toggleFold() {
  presentFile()?.toggleAttribute("open");
}

export function restoreMarks() {
  const read = new Set(start.read);
  for (const file of files) {
    markOf(file).checked = read.has(markOf(file).dataset.digest);
    showMark(file);
  }
}

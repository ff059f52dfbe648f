// Keeps the signed remarks and their replies up to date in a patch that stays as it is, and steps through them.

import { neighbourOf } from "./dom.js";
import { fileAt, insertBox, isRemoved, nearestRow, rowsOf, selectThread, selection, visibleSelection } from "./lines.js";

/**
 * @param {Element} thread
 * @param {ThreadPlace} place
 */
function insert(thread, { file: path, number, is_removed, source }) {
  const file = fileAt(path);
  const rows = file && number ? rowsOf(file).filter((row) => isRemoved(row) === is_removed) : [];
  insertBox(thread, file, nearestRow(rows, number, source));
}

/** @param {Document} fresh */
export function updateThreads(fresh) {
  for (const thread of fresh.querySelectorAll("[data-place] > [data-thread]")) {
    const old = document.getElementById(thread.id);
    if (!old) {
      insert(thread, JSON.parse(thread.parentElement.dataset.place));
      continue;
    }
    old.classList.toggle("done", thread.classList.contains("done"));
    if (thread.matches(".done")) old.tabIndex = 0;
    // Her unsigned reply stands beside this part, and keeps its focus.
    const signed = thread.querySelector(".signed");
    if (!old.querySelector(".signed").isEqualNode(signed)) old.querySelector(".signed").replaceWith(signed);
  }
}

// Returns the thread that the keys act on.
export const presentThread = () => selection.thread && visibleSelection();

/** @param {number} step */
export function stepThread(step) {
  const all = [...document.querySelectorAll("[data-thread]")];
  const start = selection.thread ?? selection.cursor;
  const thread = (start && neighbourOf(all, start, step)) ?? all.at(step > 0 ? 0 : -1);
  if (!thread) return;
  selectThread(thread);
  thread.closest(".file")?.setAttribute("open", "");
  thread.scrollIntoView({ block: "center" });
}

// Keeps the signed remarks and their replies up to date in a patch that stays as it is, and steps through them.

import { isOnScreen } from "./dom.js";
import { fileAt, insertBox, isRemoved, nearestRow, rowsOf } from "./lines.js";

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
    // Her unsigned reply stands beside this part, and keeps its focus.
    const signed = thread.querySelector(".signed");
    if (!old.querySelector(".signed").isEqualNode(signed)) old.querySelector(".signed").replaceWith(signed);
  }
}

const allThreads = () => [...document.querySelectorAll("[data-thread]")];

/** @type {HTMLElement | undefined} */
let present;

// Returns the thread that the keys act on.
export const presentThread = () => (present && isOnScreen(present) ? present : undefined);

/** @param {number} step */
export function stepThread(step) {
  const all = allThreads();
  const index = present ? all.indexOf(present) + step : Math.min(step, 0);
  present?.classList.remove("present");
  present = all.at(index % all.length);
  if (!present) return;
  present.classList.add("present");
  present.closest(".file")?.setAttribute("open", "");
  present.scrollIntoView({ block: "center" });
}

// The fields in which she writes her remarks, her replies and her summary.

import { mayWrite, start } from "./desk.js";
import { element, pathOf } from "./dom.js";
import { contentOf, newId, onEdit, write } from "./drafts.js";
import { fileAt, insertBox, isRemoved, nearestRow, numberOf, removeBox, rowsOf, selection, sourceOf } from "./lines.js";
import { refusalOfText } from "./refusals.js";

// The earlier version at which the patch starts, if it is not whole.
const since = document.querySelector(".files")?.dataset.since;

/** @type {Map<string, HTMLElement>} */
const boxes = new Map();

let isPointerDown = false;
addEventListener("pointerdown", () => (isPointerDown = true), true);
for (const event of ["pointerup", "pointercancel"]) addEventListener(event, () => (isPointerDown = false), true);

/** @param {Lines | undefined} lines */
function nameOfLines(lines) {
  if (!lines) return "this file";
  const numbers = lines.first === lines.last ? `line ${lines.first}` : `lines ${lines.first}–${lines.last}`;
  return lines.are_removed ? `removed ${numbers}` : numbers;
}

/**
 * @param {string} version
 * @param {Written} content
 */
function nameOf(version, content) {
  if (content.kind === "summary") return "More of the summary";
  if (content.kind === "reply") return content.is_done ? "Marked as done" : "Reply";
  if (content.kind === "dismissal") return "Dismissed";
  const file = fileAt(content.file) ? "" : `${content.file}, `;
  return `Remark on ${file}${nameOfLines(content.lines)}${version === start.version ? "" : " of an earlier version"}`;
}

/**
 * @param {HTMLDetailsElement} file
 * @param {string} version
 * @param {Remark} remark
 */
function rowOf(file, version, { lines, source }) {
  if (!lines || (lines.are_removed && since)) return undefined;
  const sameSide = rowsOf(file).filter((row) => isRemoved(row) === !!lines.are_removed);
  if (version === start.version) return sameSide.find((row) => numberOf(row) === lines.last);
  return nearestRow(since ? rowsOf(file) : sameSide, lines.first, source);
}

/**
 * @param {HTMLElement} box
 * @param {string} version
 * @param {Written} content
 */
function place(box, version, content) {
  const thread = content.kind === "reply" && document.getElementById(`thread-${content.thread}`);
  const finding = content.kind === "dismissal" && document.querySelector(`[data-finding="${CSS.escape(content.finding)}"]`);
  const file = content.kind === "remark" && fileAt(content.file);
  if (thread) thread.append(box);
  else if (finding) finding.append(box);
  else if (file) insertBox(box, file, rowOf(file, version, content));
  else insertBox(box);
}

/** @param {string} id */
function close(id) {
  const box = boxes.get(id);
  // Removing a field that has the focus calls its `onblur`, which closes it again.
  if (boxes.delete(id)) removeBox(box);
}

// Opens the field of an item. A new item is saved with its first letter.
/**
 * @param {string} id
 * @param {string} version
 * @param {Written} content
 */
function open(id, version, content) {
  const name = nameOf(version, content);
  const isMark = content.kind === "reply" && content.is_done;
  const text = Object.assign(element("textarea", ""), { value: content.words, rows: 2, readOnly: !mayWrite() });
  // After Back, the browser would fill the fields by their order, with the words of other remarks.
  text.autocomplete = "off";
  text.ariaLabel = name;
  text.hidden = isMark && !content.words;
  if (content.kind === "dismissal") text.placeholder = "Why? The model reads this. You can leave it empty.";
  const remove = element("button", "", isMark || content.kind === "dismissal" ? "Undo" : "Delete");
  const refusal = element("p", "refusal", refusalOfText(content));
  const box = element("div", "draft", element("p", "meta", `${name}, not signed yet`, remove), text, refusal);
  boxes.set(id, box);
  place(box, version, content);
  const discard = () => (contentOf(id) ? write(id, version, null) : close(id));
  const needsWords = content.kind !== "dismissal";
  const discardIfEmpty = () => needsWords && boxes.has(id) && !text.value.trim() && document.activeElement !== text && discard();
  remove.onclick = () => mayWrite() && discard();
  text.oninput = () => write(id, version, { ...content, words: text.value });
  // An empty field goes after the click that has left it, or that click would miss its line.
  text.onblur = () => {
    if (isPointerDown) addEventListener("pointerup", () => setTimeout(discardIfEmpty), { once: true });
    else discardIfEmpty();
  };
  return text;
}

/**
 * @param {string} version
 * @param {Written} content
 */
function begin(version, content) {
  if (!mayWrite()) return;
  const text = open(newId(), version, content);
  text.focus();
  text.setSelectionRange(content.words.length, content.words.length);
}

/** @param {HTMLDetailsElement} file */
export function remarkOnFile(file) {
  // A file that a revision has dropped is in no patch of this version.
  const version = since && "removed" in file.dataset ? since : start.version;
  begin(version, { kind: "remark", file: pathOf(file), words: "" });
}

export function remarkOnSelection() {
  const file = selection.cursor.closest(".file");
  const kept = selection.rows.filter((row) => !isRemoved(row));
  const rows = kept.length ? kept : selection.rows;
  // What a revision removes are lines of the earlier version. A merge has changed their numbers.
  const isOfEarlierVersion = !kept.length && !!since;
  if (isOfEarlierVersion && file.closest("[data-merged]")) return remarkOnFile(file);
  const are_removed = !kept.length && !since;
  const lines = { first: numberOf(rows[0]), last: numberOf(rows.at(-1)), are_removed };
  const version = isOfEarlierVersion ? since : start.version;
  begin(version, { kind: "remark", file: pathOf(file), lines, source: sourceOf(rows[0]), words: "" });
}

// Goes back into the unsigned remark below the selection, or else begins one.
export function editOrRemark() {
  for (let row = selection.rows.at(-1).nextElementSibling; row?.matches(".said"); row = row.nextElementSibling) {
    const text = row.querySelector("td > .draft textarea");
    if (text) return text.focus();
  }
  remarkOnSelection();
}

/** @param {HTMLElement} thread */
export function replyTo(thread) {
  const unsigned = thread.querySelector(".draft textarea:not([hidden])");
  if (unsigned) return unsigned.focus();
  begin(start.version, { kind: "reply", thread: thread.dataset.thread, words: "", is_done: false });
}

/** @param {HTMLElement} thread */
export function toggleDone(thread) {
  if (!mayWrite() || !thread.querySelector(".mark-done")) return;
  // This id sorts after those of replies, and a reply after the mark would undo it.
  const id = `done-${thread.dataset.thread}`;
  write(id, start.version, contentOf(id) ? null : { kind: "reply", thread: thread.dataset.thread, words: "", is_done: true });
}

// Makes a model's finding a remark of her own, which she can edit.
/** @param {HTMLElement} finding */
export function passOn(finding) {
  const { remark, source } = finding.querySelector("[data-remark]").dataset;
  const id = `passed-${finding.dataset.finding}`;
  if (mayWrite() && !contentOf(id)) write(id, start.version, { kind: "remark", source, ...JSON.parse(remark) });
}

/** @param {HTMLElement} finding */
export function dismiss(finding) {
  const id = `dismissed-${finding.dataset.finding}`;
  if (mayWrite() && !contentOf(id)) write(id, start.version, { kind: "dismissal", finding: finding.dataset.finding, words: "" });
}

// Keeps her words on a page whose command has ended, and which so gets no threads for them.
export function showAsSigned() {
  for (const box of boxes.values()) {
    const words = element("p", "prose", box.querySelector("textarea").value || "Done.");
    box.replaceWith(element("div", "finding", element("b", "", "You signed:"), words));
  }
  boxes.clear();
}

const summary = document.querySelector("#summary");
// The item that the field in the bar shows. Each further summary gets a box.
let summaryId = newId();

/** @param {Edit} edit */
function show({ id, version, content }) {
  if (content?.kind === "verdict") return;
  if (content?.kind === "summary" && !boxes.has(id) && !contentOf(summaryId)) summaryId = id;
  const text = id === summaryId ? summary : boxes.get(id)?.querySelector("textarea");
  const words = content?.words ?? "";
  if (!content) close(id);
  if (content && !text) open(id, version, content);
  else if (text && text.value !== words) text.value = words;
  if (content) boxes.get(id)?.querySelector(".refusal").replaceChildren(refusalOfText(content));
}

onEdit(show);
summary?.addEventListener("input", () => {
  write(summaryId, start.version, summary.value ? { kind: "summary", words: summary.value } : null);
});

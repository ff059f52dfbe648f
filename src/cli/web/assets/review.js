// Lets a reviewer write on the page of a change. It saves drafts and asks the terminal, and never signs.
// What others wrote reaches the page only through `textContent`.
"use strict";
/* global listenWhileHidden, refresh, stopListening */

const desk = document.getElementById("desk");
/** @type {Start} */
const start = JSON.parse(desk.dataset.start);
/** @type {Draft} */
const draft = start.draft ?? { version: start.version, choice: null, summary: "", remarks: [] };
const summary = document.querySelector("#summary");
const outcome = document.getElementById("outcome");
const files = [...document.querySelectorAll(".files .file")];
const LINE = "tr.kept, tr.added, tr.removed";

/** @type {() => LiveState | null} */
const liveState = () => JSON.parse(document.getElementById("state")?.dataset.state ?? "null");
/** @param {HTMLDetailsElement} file */
const pathOf = (file) => JSON.parse(file.dataset.path);

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string} className
 * @param {...(Node | string)} children
 */
function element(tag, className, ...children) {
  const made = Object.assign(document.createElement(tag), { className });
  made.append(...children);
  return made;
}

/**
 * @param {string} tone
 * @param {...(Node | string)} content
 */
function say(tone, ...content) {
  outcome.className = tone;
  outcome.replaceChildren(...content);
  outcome.hidden = content.length === 0;
}

// Saving

/** @type {Promise<unknown>} */
let requests = Promise.resolve();
/** @type {number | undefined} */
let saveTimer;
let isUnsaved = false;

// Sends requests one after another, so that an older draft never overwrites a newer one.
/**
 * @param {string} path
 * @param {unknown} value
 */
function post(path, value) {
  const body = JSON.stringify(value);
  const send = async () => {
    const keepalive = body.length < 16_000;
    const response = await fetch(`${desk.dataset.address}/${path}`, { method: "POST", body, keepalive });
    if (!response.ok) throw new Error(await response.text());
    return response;
  };
  const sent = requests.then(send);
  requests = sent.catch(() => {});
  return sent;
}

/** @param {unknown} error */
function explain(error) {
  if (error instanceof TypeError) return "The command has ended. Run git quorum review again.";
  return error instanceof Error ? error.message : String(error);
}

async function save() {
  clearTimeout(saveTimer);
  if (!isUnsaved) return;
  isUnsaved = false;
  const remarks = draft.remarks.filter((it) => it.words.trim());
  try {
    await post(`draft/${start.change}`, { ...draft, remarks });
  } catch (error) {
    isUnsaved = true;
    say("bad", `Your last words are not saved. ${explain(error)}`);
  }
}

function changed() {
  isUnsaved = true;
  clearTimeout(saveTimer);
  saveTimer = setTimeout(save, 200);
  showBar();
}

// Lines

/** @param {HTMLTableRowElement} row */
const isRemoved = (row) => row.classList.contains("removed");
/** @param {HTMLTableRowElement} row */
const numberOf = (row) => Number(row.cells[isRemoved(row) ? 0 : 1].textContent);
/** @param {HTMLTableRowElement} row */
const sourceOf = (row) => row.cells[2].textContent.slice(1);
/** @param {HTMLDetailsElement} file */
const rowsOf = (file) => [...file.querySelectorAll(LINE)];

/**
 * @param {HTMLDetailsElement} file
 * @param {Lines} lines
 */
function rowsAt(file, lines) {
  /** @param {number} number */
  const isInside = (number) => lines.first <= number && number <= lines.last;
  return rowsOf(file).filter((row) => isRemoved(row) === !!lines.are_removed && isInside(numberOf(row)));
}

// The rows from `anchor` to `cursor` are selected.
/** @type {HTMLTableRowElement | null} */
let anchor = null;
/** @type {HTMLTableRowElement | null} */
let cursor = null;
/** @type {HTMLTableRowElement[]} */
let selected = [];

/**
 * @param {HTMLTableRowElement} row
 * @param {boolean} extend
 */
function select(row, extend) {
  const file = row.closest(".file");
  if (!extend || anchor?.closest(".file") !== file) anchor = row;
  cursor = row;
  for (const old of selected) old.classList.remove("selected");
  selected = [row];
  if (anchor !== row) {
    const rows = rowsOf(file);
    const ends = [rows.indexOf(anchor), rows.indexOf(row)];
    selected = rows.slice(Math.min(...ends), Math.max(...ends) + 1);
  }
  for (const it of selected) it.classList.add("selected");
}

// Remarks

function remarkOnSelection() {
  const file = cursor.closest(".file");
  const kept = selected.filter((row) => !isRemoved(row));
  const rows = kept.length ? kept : selected;
  /** @type {Remark} */
  const remark = { file: pathOf(file), words: "", source: sourceOf(rows[0]) };
  if (kept.length || file.closest("[data-whole]")) {
    remark.lines = { first: numberOf(rows[0]), last: numberOf(rows.at(-1)), are_removed: !kept.length };
  } else {
    // These lines are those of an earlier version, so their numbers would mean nothing.
    remark.words = rows.map((row) => `> ${sourceOf(row)}\n`).join("");
  }
  write(remark, rows.at(-1));
}

/**
 * @param {Remark} remark
 * @param {HTMLTableRowElement | null} row
 */
function write(remark, row) {
  draft.remarks.push(remark);
  const text = showRemark(remark, row);
  text.focus();
  text.setSelectionRange(remark.words.length, remark.words.length);
}

/** @param {Remark} remark */
function placeName({ lines }) {
  if (!lines) return "this file";
  const numbers = lines.first === lines.last ? `line ${lines.first}` : `lines ${lines.first}–${lines.last}`;
  return lines.are_removed ? `removed ${numbers}` : numbers;
}

// Puts the editor of a remark below `row`, or else at the top of its file or of the patch.
/**
 * @param {Remark} remark
 * @param {Element | null} row
 */
function showRemark(remark, row) {
  const file = files.find((it) => pathOf(it) === remark.file);
  const name = file ? placeName(remark) : `${remark.file}, ${placeName(remark)}`;
  const text = Object.assign(element("textarea", ""), { value: remark.words, rows: 2 });
  text.setAttribute("aria-label", `Remark on ${name}`);
  const remove = element("button", "", "Delete");
  const box = element("div", "draft", element("p", "meta", `Your remark on ${name}, not signed yet`, remove), text);
  /** @type {HTMLElement} */
  let holder = box;
  if (row) {
    holder = element("tr", "said", Object.assign(element("td", "", box), { colSpan: 3 }));
    while (row.nextElementSibling?.matches(".said")) row = row.nextElementSibling;
    row.after(holder);
  } else if (file) {
    file.open = true;
    file.querySelector("table").before(box);
  } else {
    document.querySelector("#patch .toolbar")?.after(box);
  }
  const drop = () => {
    if (!draft.remarks.includes(remark)) return;
    draft.remarks.splice(draft.remarks.indexOf(remark), 1);
    holder.remove();
    changed();
  };
  remove.onclick = drop;
  text.oninput = () => {
    remark.words = text.value;
    changed();
  };
  // An empty editor goes after the click that has left it, or that click would miss its line.
  text.onblur = () => {
    const dropIfEmpty = () => !text.value.trim() && document.activeElement !== text && drop();
    if (isPointerDown) addEventListener("pointerup", () => setTimeout(dropIfEmpty), { once: true });
    else dropIfEmpty();
  };
  return text;
}

// A renewal can move lines, so a remark follows the nearest line with the same text.
/**
 * @param {Remark} remark
 * @param {HTMLDetailsElement} file
 */
function followRenewal(remark, file) {
  const { lines } = remark;
  /** @param {HTMLTableRowElement} row */
  const distance = (row) => Math.abs(numberOf(row) - lines.first);
  const same = rowsOf(file).filter((row) => isRemoved(row) === !!lines.are_removed && sourceOf(row) === remark.source);
  const [nearest] = same.sort((a, b) => distance(a) - distance(b));
  const shift = nearest ? numberOf(nearest) - lines.first : 0;
  lines.first += shift;
  lines.last += shift;
}

function restoreDraft() {
  summary.value = draft.summary;
  for (const remark of draft.remarks) {
    const file = files.find((it) => pathOf(it) === remark.file);
    const hasRows = file && remark.lines && (!remark.lines.are_removed || file.closest("[data-whole]"));
    if (hasRows && draft.version !== start.version) followRenewal(remark, file);
    showRemark(remark, hasRows ? rowsAt(file, remark.lines).at(-1) : null);
  }
  if (draft.version !== start.version) {
    draft.version = start.version;
    changed();
  }
}

// Files

const links = [...document.querySelectorAll(".tree a")];
/** @param {HTMLDetailsElement} file */
const linkOf = (file) => links[Number(file.id.slice("file-".length))];
/** @param {HTMLDetailsElement} file */
const markOf = (file) => file.querySelector(".read input");

/** @param {HTMLDetailsElement} file */
function showMark(file) {
  linkOf(file).classList.toggle("is-read", markOf(file).checked);
}

// Only this action folds a file. A saved mark does not, because any program can save one.
/**
 * @param {HTMLDetailsElement} file
 * @param {boolean} isRead
 */
function mark(file, isRead) {
  markOf(file).checked = isRead;
  file.open = !isRead;
  if (isRead && file.getBoundingClientRect().top < 0) file.scrollIntoView();
  showMark(file);
  showBar();
  post(`read/${markOf(file).dataset.digest}`, isRead).catch((error) => say("bad", explain(error)));
}

/** @param {Element} node */
function isOnScreen(node) {
  const { top, bottom } = node.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}

function presentFile() {
  if (cursor && isOnScreen(cursor)) return cursor.closest(".file");
  return files.find((file) => file.getBoundingClientRect().bottom > 48) ?? files.at(-1);
}

/** @param {HTMLDetailsElement | undefined} file */
function goToFile(file) {
  if (!file) return;
  const row = file.open && file.querySelector(LINE);
  if (row) select(row, false);
  else cursor = null;
  file.scrollIntoView();
}

/** @param {number} step */
function stepFile(step) {
  const present = presentFile();
  const isBelow = !cursor && present?.getBoundingClientRect().top > 48;
  goToFile(isBelow && step > 0 ? present : files[files.indexOf(present) + step]);
}

/**
 * @param {number} step
 * @param {boolean} extend
 */
function stepLine(step, extend) {
  const open = files.filter((it) => it.open && it.querySelector(LINE));
  let row;
  if (cursor && isOnScreen(cursor) && open.includes(cursor.closest(".file"))) {
    const file = cursor.closest(".file");
    const rows = rowsOf(file);
    const neighbour = open[open.indexOf(file) + step];
    row = rows[rows.indexOf(cursor) + step] ?? (neighbour && rowsOf(neighbour).at(step > 0 ? 0 : -1));
  } else {
    const file = open.find((it) => it.getBoundingClientRect().bottom > 72);
    row = file && rowsOf(file).find((it) => it.getBoundingClientRect().top > 44);
  }
  if (!row) return;
  select(row, extend);
  row.scrollIntoView({ block: "nearest" });
}

// The bar

let isAsking = false;
let isOver = false;

function finishedChanges() {
  const others = (liveState()?.finished ?? []).filter((id) => id !== start.change);
  return draft.choice ? [...others, start.change] : others;
}

function nextChange() {
  const waiting = liveState()?.waiting ?? [];
  const index = waiting.findIndex((it) => it.id === start.change);
  const rotated = [...waiting.slice(index + 1), ...waiting.slice(0, Math.max(index, 0))];
  return rotated.find((it) => !finishedChanges().includes(it.id));
}

function showBar() {
  const count = finishedChanges().length;
  const sign = document.querySelector("#sign");
  sign.disabled = count === 0 || isAsking || isOver;
  sign.textContent = count > 1 ? `Confirm ${count} in terminal` : "Confirm in terminal";
  sign.title = count ? "" : "Choose a verdict first";
  const next = document.querySelector("#next");
  next.hidden = !nextChange() || isOver;
  next.href = nextChange()?.address ?? "";
  if (!start.change) return;
  for (const button of desk.querySelectorAll("[data-verdict]")) {
    const { verdict } = button.dataset;
    button.setAttribute("aria-pressed", String(verdict === draft.choice));
    button.disabled = isAsking || isOver || (verdict === "approve" && !!liveState()?.revision);
  }
  const read = files.filter((file) => markOf(file).checked).length;
  const remarks = draft.remarks.filter((it) => it.words.trim()).length;
  const progress = `${read} of ${files.length} read · ${remarks} remark${remarks === 1 ? "" : "s"}`;
  document.getElementById("progress").textContent = progress;
  for (const file of files) {
    const path = pathOf(file);
    const hasDraft = draft.remarks.some((it) => it.file === path && it.words.trim());
    linkOf(file).classList.toggle("has-draft", hasDraft);
  }
}

/** @param {string} choice */
function choose(choice) {
  if (desk.querySelector(`[data-verdict=${choice}]:disabled`)) return;
  draft.choice = draft.choice === choice ? null : choice;
  changed();
  const hasWords = draft.summary.trim() || draft.remarks.some((it) => it.words.trim());
  if (draft.choice && choice !== "approve" && !hasWords) summary.focus();
}

// What she types while the terminal asks would not be signed, so the editors rest meanwhile.
/** @param {boolean} asking */
function setAsking(asking) {
  isAsking = asking;
  for (const text of document.querySelectorAll("textarea")) text.readOnly = asking || isOver;
  showBar();
}

async function sign() {
  if (document.querySelector("#sign").disabled) return;
  await save();
  if (isUnsaved) return;
  setAsking(true);
  say("attention", "Your terminal lists what you have written. Confirm it there.");
  try {
    showOutcome(await (await post("sign", null)).json());
  } catch (error) {
    say("bad", explain(error));
  }
  setAsking(false);
}

/** @param {Outcome} outcome */
function showOutcome({ signed, message, handovers, is_last }) {
  if (signed.includes(start.change)) {
    Object.assign(draft, { choice: null, summary: "", remarks: [] });
    summary.value = "";
    for (const box of document.querySelectorAll(".draft")) {
      const words = element("p", "prose", box.querySelector("textarea").value);
      box.replaceWith(element("div", "finding", element("b", "", "You signed:"), words));
    }
  }
  isOver = is_last;
  const lines = [element("p", "prose", is_last ? `${message} You can close this page.` : message)];
  for (const { whom, line } of handovers) {
    const command = element("div", "command", element("code", "", line), element("button", "copy", "Copy"));
    lines.push(element("p", "fact", whom), command);
  }
  say(signed.length ? "good" : "bad", ...lines);
  document.body.classList.toggle("is-over", is_last);
  if (is_last) stopListening();
  else refresh();
}

// News

/** @type {Set<string> | null} */
let announced = null;
let hasSeenRevision = false;

function announce() {
  const state = liveState();
  if (!state) return;
  if (state.revision && !hasSeenRevision) {
    hasSeenRevision = true;
    const link = Object.assign(element("a", "", "Read the revision"), { href: state.revision });
    say("attention", "The author has replaced this version, so it cannot be approved. Remarks on it still arrive. ", link);
    if (draft.choice === "approve") {
      draft.choice = null;
      changed();
    }
  }
  /** @type {{ id: string, title: string, heading: string, address?: string }[]} */
  const news = [
    ...state.waiting.map((it) => ({ ...it, heading: "A change waits for your review" })),
    ...state.bypasses.map((title) => ({ id: title, title, heading: "A protected ref has moved" })),
  ];
  const mayNotify = announced && "stays" in desk.dataset && window.Notification?.permission === "granted";
  for (const it of mayNotify ? news.filter(({ id }) => !announced.has(id)) : []) {
    // The tag makes one notification of those of several tabs.
    new Notification(it.heading, { body: it.title, tag: it.id }).onclick = () => {
      focus();
      if (it.address) location.assign(it.address);
    };
  }
  announced = new Set([...(announced ?? []), ...news.map((it) => it.id)]);
  showBar();
}

function offerNotifications() {
  const button = document.getElementById("notify");
  if (!button || !window.Notification) return;
  button.hidden = Notification.permission !== "default";
  button.onclick = () => Notification.requestPermission().then(() => (button.hidden = true));
  // One tab goes on listening while it is hidden.
  navigator.locks?.request("notifications", () => new Promise(listenWhileHidden));
}

// Input

let isPointerDown = false;
let isDragging = false;

/**
 * @param {EventTarget} target
 * @returns {HTMLTableRowElement | null}
 */
const lineAt = (target) => (target instanceof Element ? target.closest(`.files :is(${LINE})`) : null);

addEventListener("pointerdown", ({ target, shiftKey, button }) => {
  isPointerDown = true;
  const row = lineAt(target);
  const isOnNumber = target instanceof Element && target.matches("th");
  isDragging = !!row && button === 0 && !isAsking && !isOver && (isOnNumber || shiftKey);
  if (isDragging) select(row, shiftKey);
});

addEventListener("pointerover", ({ target }) => {
  const row = isDragging && lineAt(target);
  if (row && row.closest(".file") === anchor.closest(".file")) select(row, true);
});

addEventListener("pointercancel", () => (isPointerDown = isDragging = false));

addEventListener("pointerup", ({ target, button }) => {
  const row = lineAt(target);
  const isClick = row && button === 0 && !isDragging && !isAsking && !isOver && getSelection().isCollapsed;
  if (isClick) select(row, false);
  // The editor gets the focus after the browser has handled the click.
  if (isClick || isDragging) setTimeout(remarkOnSelection);
  isPointerDown = isDragging = false;
});

document.addEventListener("click", ({ target }) => {
  if (!(target instanceof HTMLElement)) return;
  const file = target.closest(".file");
  if (target.matches(".on-file") && !isAsking && !isOver) write({ file: pathOf(file), words: "" }, null);
  if (target.matches(".read input")) mark(file, markOf(file).checked);
  if (target.matches("[data-verdict]")) choose(target.dataset.verdict);
  if (target.matches("#sign")) sign();
  if (target.matches("#help")) document.querySelector("#keys").showModal();
  if (target instanceof HTMLDialogElement) target.close();
});

/** @type {Record<string, () => unknown>} */
const EVERYWHERE = {
  s: sign,
  "]": () => nextChange() && location.assign(nextChange().address),
  "?": () => document.querySelector("#keys").showModal(),
};

/** @type {Record<string, () => unknown>} */
const ON_CHANGE = {
  j: () => stepLine(1, false),
  k: () => stepLine(-1, false),
  J: () => stepLine(1, true),
  K: () => stepLine(-1, true),
  n: () => stepFile(1),
  p: () => stepFile(-1),
  c: () => cursor && !isAsking && !isOver && remarkOnSelection(),
  m: () => summary.focus(),
  a: () => choose("approve"),
  r: () => choose("reject"),
  o: () => choose("comment"),
  v: () => {
    const file = presentFile();
    if (!file) return;
    mark(file, !markOf(file).checked);
    if (!file.open) goToFile(files[files.indexOf(file) + 1]);
  },
};

document.addEventListener("keydown", (event) => {
  const hasModifier = event.ctrlKey || event.metaKey;
  if (event.target instanceof HTMLTextAreaElement) {
    if (event.key === "Escape" || (event.key === "Enter" && hasModifier)) event.target.blur();
    return;
  }
  const action = EVERYWHERE[event.key] ?? (start.change && ON_CHANGE[event.key]);
  if (!action || hasModifier) return;
  event.preventDefault();
  action();
});

document.addEventListener("refreshed", announce);
document.addEventListener("visibilitychange", save);
addEventListener("pagehide", save);

if (start.change) {
  const read = new Set(start.read);
  for (const file of files) {
    markOf(file).checked = read.has(markOf(file).dataset.digest);
    showMark(file);
  }
  restoreDraft();
  summary.oninput = () => {
    draft.summary = summary.value;
    changed();
  };
}
offerNotifications();
announce();

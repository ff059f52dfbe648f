// Keeps the page up to date, and copies commands. The page works without this script.
"use strict";

// Ages such as "3 min ago" move on although nothing happens.
const AGE_MS = 30_000;

// Makes `old` equal to `fresh` in place, so that focus, selection and scrolling stay.
/**
 * @param {Node} old
 * @param {Node} fresh
 */
function morph(old, fresh) {
  if (!(old instanceof Element && fresh instanceof Element)) {
    if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
    return;
  }
  // The server leaves out a patch that the page has already.
  if (fresh.hasAttribute("data-kept") || old.isEqualNode(fresh)) return;
  for (const name of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
    // The reader decides what is open.
    if (name === "open") continue;
    const value = fresh.getAttribute(name);
    if (value === null) old.removeAttribute(name);
    else if (value !== old.getAttribute(name)) old.setAttribute(name, value);
  }
  morphChildren(old, fresh);
}

// Pairs children by their tag, id and first class. Those that agree in these pair by their order.
/**
 * @param {Element} old
 * @param {Element} fresh
 */
function morphChildren(old, fresh) {
  /** @param {Node} node */
  const key = (node) => (node instanceof Element ? `${node.nodeName}#${node.id}.${node.classList[0]}` : node.nodeName);
  /** @type {Map<string, ChildNode[]>} */
  const unpaired = new Map();
  for (const node of [...old.childNodes].reverse()) {
    if (!unpaired.has(key(node))) unpaired.set(key(node), []);
    unpaired.get(key(node)).push(node);
  }
  const wanted = [...fresh.childNodes].map((node) => {
    const partner = unpaired.get(key(node))?.pop();
    if (partner) morph(partner, node);
    return partner ?? node;
  });
  for (const node of [...unpaired.values()].flat()) node.remove();
  let next = old.firstChild;
  for (const node of wanted) {
    if (node === next) next = next.nextSibling;
    else old.insertBefore(node, next);
  }
}

/** @param {string} text */
function show(text) {
  const fresh = new DOMParser().parseFromString(text, "text/html");
  const focused = document.activeElement;
  // A page about a failure must not take away the patch in which she is writing.
  if (document.getElementById("patch") && !fresh.getElementById("patch")) throw new Error("no patch");
  morph(document.querySelector("main"), fresh.querySelector("main"));
  morph(document.querySelector("link[rel=icon]"), fresh.querySelector("link[rel=icon]"));
  document.title = fresh.title;
  // An element that moves loses the focus.
  if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true });
  document.dispatchEvent(new CustomEvent("refreshed", { detail: fresh }));
}

/** @param {boolean} isConnected */
function setConnected(isConnected) {
  const label = document.getElementById("connection");
  label.className = isConnected ? "live" : "offline";
  const text = isConnected ? "Live" : "Not connected";
  if (label.textContent !== text) label.textContent = text;
}

let isStale = false;
let isLoading = false;

// Loads one page at a time, and rests in between, so that a busy ledger cannot keep the server busy.
async function refresh() {
  isStale = true;
  if (isLoading) return;
  isLoading = true;
  while (isStale) {
    isStale = false;
    const start = performance.now();
    try {
      const patch = document.getElementById("patch")?.dataset.key;
      show(await (await fetch(location.pathname + (patch ? `?patch=${patch}` : ""))).text());
      setConnected(true);
    } catch {
      setConnected(false);
    }
    await new Promise((resume) => setTimeout(resume, performance.now() - start));
  }
  isLoading = false;
}

/** @type {EventSource | null} */
let events = null;
let listensWhileHidden = false;

// A browser opens six connections to a server at most. So a hidden tab gives up its stream.
function listen() {
  events?.close();
  if (document.hidden && !listensWhileHidden) return;
  events = new EventSource(document.body.dataset.events);
  events.onmessage = refresh;
  events.onerror = () => setConnected(false);
}

/* exported listenWhileHidden, stopListening */
function listenWhileHidden() {
  listensWhileHidden = true;
  listen();
}

function stopListening() {
  events?.close();
  clearInterval(ageTimer);
  document.removeEventListener("visibilitychange", listen);
  setConnected(false);
}

/** @param {HTMLElement} button */
async function copy(button) {
  const command = button.parentElement.querySelector("code");
  getSelection().selectAllChildren(command);
  await navigator.clipboard.writeText(command.textContent);
  button.textContent = "Copied";
  setTimeout(() => (button.textContent = "Copy"), 1500);
}

document.documentElement.classList.add("scripted");
document.addEventListener("click", ({ target }) => {
  if (target instanceof HTMLElement && target.matches("button.copy")) copy(target);
});
document.addEventListener("visibilitychange", listen);
const ageTimer = setInterval(refresh, AGE_MS);
setConnected(true);
listen();

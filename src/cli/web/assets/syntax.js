// Colours the keywords, strings and comments of the patches near the screen.
//
// A patch has only parts of a file, so each line is read by itself. The colours are highlights, which
// change no element of the page, and every one of them is as legible as plain text.

import { pathOf } from "./dom.js";

const KEYWORDS = `as async await break case catch class const continue def default defer del do done elif else
  end enum esac except export extends false False fi finally fn for from func function go if impl implements
  import in interface lambda let loop match mod module mut new nil None null package private protected pub
  public raise return self static struct super switch then this throw trait true True try type typedef
  unsafe use val var void when where while with yield`.split(/\s+/);

const DOUBLE_QUOTED = String.raw`"(?:[^"\\]|\\.)*"`;
const ANY_QUOTED = String.raw`${DOUBLE_QUOTED}|'(?:[^'\\]|\\.)*'|\x60[^\x60]*\x60`;
const SLASHES = String.raw`//.*|/\*.*?(?:\*/|$)`;

// The ends of names, what a comment looks like, and what a string looks like.
/**
 * @param {RegExp} names The ends of the names of files.
 * @param {string} comment
 * @param {string} string
 */
function defineLanguage(names, comment, string) {
  const word = String.raw`(?<![.\w])(?:(?<keyword>${KEYWORDS.join("|")})\b|(?<number>\d\w*))`;
  return { names, token: new RegExp(`(?<comment>${comment})|(?<string>${string})|${word}`, "g") };
}

const LANGUAGES = [
  defineLanguage(/\.(rs|c|h|cc|cpp|hpp|cs|java|kt|scala|swift|zig)$/, SLASHES, String.raw`${DOUBLE_QUOTED}|'(?:[^'\\]|\\.)'`),
  defineLanguage(/\.([cm]?[jt]sx?|go|php|dart)$/, SLASHES, ANY_QUOTED),
  defineLanguage(/\.(py|rb|sh|bash|zsh|toml|ya?ml|json)$/, String.raw`(?<!\S)#.*`, `""".*?(?:"""|$)|${ANY_QUOTED}`),
];

// Longer files and lines stay plain, so that scrolling and typing stay fast.
const MOST_LINES = 2000;
const LONGEST_LINE = 400;

// Returns the ranges of a line's tokens. Marks of changed words divide its text among several nodes.
/**
 * @param {Element} cell
 * @param {RegExp} token
 */
function tokensOf(cell, token) {
  const nodes = [...cell.childNodes].slice(1).map((node) => node.firstChild ?? node);
  const text = nodes.map((node) => node.textContent).join("");
  if (text.length > LONGEST_LINE) return [];
  /**
   * @param {number} offset
   * @returns {[Node, number]}
   */
  const locate = (offset) => {
    let index = 0;
    while (offset > nodes[index].textContent.length) offset -= nodes[index++].textContent.length;
    return [nodes[index], offset];
  };
  return [...text.matchAll(token)].map((found) => {
    const [startContainer, startOffset] = locate(found.index);
    const [endContainer, endOffset] = locate(found.index + found[0].length);
    const kind = Object.keys(found.groups).find((name) => found.groups[name] !== undefined);
    return { kind, range: new StaticRange({ startContainer, startOffset, endContainer, endOffset }) };
  });
}

/** @type {Map<Element, ReturnType<typeof tokensOf>>} */
const coloured = new Map();

/**
 * @param {Element} file
 * @param {boolean} isNear
 */
function colour(file, isNear) {
  for (const { kind, range } of coloured.get(file) ?? []) CSS.highlights.get(kind).delete(range);
  coloured.delete(file);
  const language = LANGUAGES.find(({ names }) => names.test(pathOf(file)));
  const cells = isNear && language ? [...file.querySelectorAll(":is(.kept, .added, .removed) > td")] : [];
  if (cells.length === 0 || cells.length > MOST_LINES) return;
  coloured.set(file, cells.flatMap((cell) => tokensOf(cell, language.token)));
  for (const { kind, range } of coloured.get(file)) CSS.highlights.get(kind).add(range);
}

if (CSS.highlights) {
  for (const kind of ["comment", "string", "keyword", "number"]) CSS.highlights.set(kind, new Highlight());
  const near = new IntersectionObserver((entries) => entries.forEach((it) => colour(it.target, it.isIntersecting)), {
    rootMargin: "50% 0px",
  });
  const watch = () => document.querySelectorAll(".files .file").forEach((file) => near.observe(file));
  document.addEventListener("refreshed", watch);
  for (const event of ["expanded", "arranged"]) {
    document.addEventListener(event, ({ target }) => target instanceof Element && colour(target, true));
  }
  watch();
}

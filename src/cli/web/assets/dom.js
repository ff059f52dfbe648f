// What all scripts need of the page. What others wrote reaches it only as text.

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string} className
 * @param {...(Node | string)} children
 */
export function element(tag, className, ...children) {
  const made = Object.assign(document.createElement(tag), { className });
  made.append(...children);
  return made;
}

/**
 * @param {Element} file
 * @returns {string}
 */
export const pathOf = (file) => JSON.parse(file.getAttribute("data-path"));

/** @param {Element} node */
export function isOnScreen(node) {
  const { top, bottom } = node.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}

// Returns the first of some elements after `start`, or the last one before it if `step` is negative.
/**
 * @template {Element} Found
 * @param {Found[]} elements
 * @param {Element} start
 * @param {number} step
 */
export function neighbourOf(elements, start, step) {
  const side = step > 0 ? Node.DOCUMENT_POSITION_FOLLOWING : Node.DOCUMENT_POSITION_PRECEDING;
  return elements.filter((it) => start.compareDocumentPosition(it) & side).at(step > 0 ? 0 : -1);
}

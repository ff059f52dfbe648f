// Filters the tables of changes. Everything can be read without this script.
(() => {
  /** @param {string} id */
  const byId = id => document.getElementById(id);
  const field = /** @type {HTMLInputElement | null} */ (byId('q'));
  const decisions = /** @type {HTMLDetailsElement[]} */ ([...document.querySelectorAll('#decisions ~ details')]);

  /** @param {Node | null | undefined} node */
  const textOf = node => node?.textContent.toLowerCase() ?? '';

  /**
   * @typedef {object} Change
   * @property {HTMLElement} row
   * @property {HTMLDetailsElement | undefined} decision
   * @property {Map<string, string[]>} values Those of each column: its whole text, and each item of a list.
   * @property {string} words All that its row, its section, and the tags and the id of its decision say.
   */

  /** @param {HTMLTableSectionElement} row @returns {Change} */
  function changeOf(row) {
    const names = [...row.closest('table').tHead.rows[0].cells].map(textOf);
    const cells = [...row.rows[0].cells].map(textOf);
    const link = row.querySelector('a[href^="#"]');
    const decision = link ? byId(link.getAttribute('href').slice(1)).closest('details') : undefined;
    const tags = [...(decision?.querySelectorAll('summary i, p:first-child') ?? [])].map(textOf);
    // A title is no list, and a name can have a remark in parentheses.
    /** @type {(name: string, text: string) => string[]} */
    const itemsOf = (name, text) => (name === 'change' ? [] : text.replace(/ \(.*?\)/g, '').split(', '));
    return {
      row,
      decision,
      values: new Map(names.map((name, index) => [name, [cells[index], ...itemsOf(name, cells[index])]])),
      words: [row.dataset.kind, textOf(row.closest('section').firstChild), ...cells, textOf(row.rows[1]), ...tags].join('\n'),
    };
  }

  /** @type {Change[] | undefined} */
  let changes;

  // A column's name and one of its values match exactly. Returns `undefined` for any other text.
  /** @param {string} text */
  function byColumn(text) {
    /** @param {Change} change */
    const hasValue = ({ values }) => {
      for (const [name, all] of values) if (text.startsWith(`${name} `) && all.includes(text.slice(name.length + 1))) return true;
      return false;
    };
    return changes.some(hasValue) ? hasValue : undefined;
  }

  // Commas separate conditions, unless they are a part of a value.
  /** @param {string} query @returns {((change: Change) => boolean)[]} */
  function conditionsOf(query) {
    const parts = byColumn(query) ? [query] : query.split(',').map(part => part.trim());
    return parts.filter(Boolean).map(part => byColumn(part) ?? (change => change.words.includes(part)));
  }

  function filter() {
    changes ??= [.../** @type {NodeListOf<HTMLTableSectionElement>} */ (document.querySelectorAll('[data-kind]'))].map(changeOf);
    const conditions = conditionsOf(field.value.trim().toLowerCase());
    const shown = new Set(changes.filter(change => conditions.every(holds => holds(change))));
    const listed = new Set([...shown].map(change => change.decision));
    for (const change of changes) change.row.toggleAttribute('hidden', !shown.has(change));
    for (const decision of decisions) decision.toggleAttribute('hidden', conditions.length > 0 && !listed.has(decision));
    byId('count').textContent = conditions.length ? `${shown.size} of ${changes.length} changes` : '';
  }

  // Follows the address: #q=WORDS filters, and the anchor of a decision opens it.
  function follow() {
    const fragment = location.hash.slice(1);
    const words = new URLSearchParams(fragment).get('q');
    const decision = byId(fragment)?.closest('details');
    if (field && (words !== null || decision?.hidden)) {
      field.value = words ?? '';
      filter();
      field.scrollIntoView();
    }
    if (!decision) return;
    decision.open = true;
    /** @type {HTMLDetailsElement} */ (byId('details')).open = true;
    decision.scrollIntoView();
  }

  // Reading a long table takes a moment, which should not come after her first key.
  field?.addEventListener('focus', filter, { once: true });
  field?.addEventListener('input', () => {
    filter();
    history.replaceState(null, '', '#q=' + encodeURIComponent(field.value));
  });
  byId('open')?.addEventListener('click', () => {
    const shown = decisions.filter(decision => !decision.hidden);
    const open = !shown.every(decision => decision.open);
    for (const decision of shown) decision.open = open;
  });

  // Browsers that ignore the style's rule for closed decisions print them all the same.
  /** @type {HTMLDetailsElement[]} */
  let closed = [];
  addEventListener('beforeprint', () => {
    closed = decisions.filter(decision => !decision.open);
    for (const decision of closed) decision.open = true;
  });
  addEventListener('afterprint', () => {
    for (const decision of closed) decision.open = false;
  });

  for (const element of document.querySelectorAll('.script')) element.removeAttribute('hidden');
  addEventListener('hashchange', follow);
  follow();
})();

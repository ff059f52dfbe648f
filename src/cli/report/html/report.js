// Filters the decisions. Everything can be read without this script.
(() => {
  /** @param {string} id */
  const byId = id => document.getElementById(id);
  const field = /** @type {HTMLInputElement} */ (byId('q'));
  const count = /** @type {HTMLOutputElement} */ (byId('count'));
  const button = byId('open');
  const decisions = /** @type {HTMLDetailsElement[]} */ ([...document.querySelectorAll('#decisions ~ details')]);
  /** @type {string[][] | undefined} */
  let rows;
  if (!field) return;

  /** @param {HTMLDetailsElement} decision */
  const columnsOf = decision => [...decision.firstElementChild.children].map(it => it.textContent.toLowerCase());

  // Commas separate conditions. A decision meets one if a single column has all of its words.
  const filter = () => {
    const parts = field.value.toLowerCase().split(',').filter(part => part.trim());
    const conditions = parts.map(part => part.trim().split(/\s+/));
    rows ??= decisions.map(columnsOf);
    let shown = 0;
    decisions.forEach((decision, place) => {
      decision.hidden = !conditions.every(words => rows[place].some(text => words.every(word => text.includes(word))));
      if (!decision.hidden) shown++;
    });
    count.value = conditions.length ? `${shown} of ${decisions.length} decisions` : '';
  };

  // Follows the address: #q=WORDS filters, and the anchor of a decision opens it.
  const follow = () => {
    const fragment = location.hash.slice(1);
    const words = new URLSearchParams(fragment).get('q');
    const decision = byId(fragment)?.closest('details');
    if (words !== null || decision?.hidden) {
      field.value = words ?? '';
      filter();
    }
    if (decision) decision.open = true;
    if (decision || words !== null) {
      /** @type {HTMLDetailsElement} */ (byId('details')).open = true;
      (decision ?? byId('decisions')).scrollIntoView();
    }
  };

  field.addEventListener('input', () => {
    filter();
    history.replaceState(null, '', '#q=' + encodeURIComponent(field.value));
  });
  button.addEventListener('click', () => {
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

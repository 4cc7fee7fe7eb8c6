'use strict';
/* The search field: a node by id, name, address or tag, or who owns a slot or a key. */

const FOUND_MAX = 8;

/* [node, what was found] */
function search(view, text) {
  const query = text.trim().toLowerCase(), found = [];
  if (!query)
    return found;
  if (/^\d{1,5}$/.test(query) && +query < SLOTS)
    found.push([ownerOf(view, +query), `slot ${+query}`]);
  for (const node of view.nodes.values()) {
    const matches = node.id.startsWith(query) ||
      [node.name, node.hostname, node.address].some((field) => field.toLowerCase().includes(query));
    const tag = [...tagsOf(node)].map((pair) => pair.join('=')).find((pair) => pair.toLowerCase().includes(query));
    if (matches || tag)
      found.push([node, `${matches ? node.role : tag}, ${stateWord(node)}`]);
  }
  if (found.length >= FOUND_MAX)
    found.splice(FOUND_MAX - 1, Infinity, [false, `${count(found.length - FOUND_MAX + 1)} more: type further to narrow the search`]);
  const slot = slotOf(text.trim());
  found.push([ownerOf(view, slot), `key \u201c${text.trim()}\u201d, slot ${slot}`]);
  return found;
}

function listenToFind(form, input, list) {
  let at = 0;
  const options = () => [...list.querySelectorAll('[role=option]')];
  const mark = (i) => {
    const all = options();
    at = Math.max(0, Math.min(i, all.length - 1));
    all.forEach((option, k) => option.setAttribute('aria-selected', k === at));
    input.setAttribute('aria-activedescendant', all.length ? all[at].id : '');
    all[at]?.scrollIntoView({block: 'nearest'});
  };
  const close = () => {
    list.hidden = true;
    input.setAttribute('aria-expanded', 'false');
  };
  const choose = (option) => {
    if (!option?.dataset.node)
      return;
    close();
    input.value = '';
    openPanel(option.dataset.node);
  };
  input.addEventListener('input', () => {
    const found = page.present ? search(page.present, input.value) : [];
    list.replaceChildren(...found.map(([node, what], i) =>
      el('li', {role: 'option', id: `found-${i}`, 'data-node': node ? node.id : null},
        el('b', {}, node ? nameOf(node) : node === false ? '' : 'Unassigned'), ' ', el('span', {}, what))));
    list.hidden = found.length === 0;
    input.setAttribute('aria-expanded', `${!list.hidden}`);
    mark(0);
  });
  input.addEventListener('keydown', (event) => {
    if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
      event.preventDefault();
      mark(at + (event.key === 'ArrowDown' ? 1 : -1));
    } else if (event.key === 'Escape') {
      event.stopPropagation();
      close();
      input.value = '';
      input.blur();
    }
  });
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    choose(options()[at]);
  });
  list.addEventListener('pointerdown', (event) => {
    event.preventDefault();
    choose(event.target.closest('[role=option]'));
  });
  input.addEventListener('blur', close);
}

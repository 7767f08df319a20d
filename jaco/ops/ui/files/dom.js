// DOM helpers. Strings always become text nodes, so user input is never parsed
// as markup.
'use strict';

/** @typedef {Node|string|number|null} Child */

/**
 * @param {string} tag
 * @param {Record<string, string>} attributes
 * @param {...Child} children
 */
function h(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    element.setAttribute(name, value);
  }
  for (const child of children) {
    if (child === null) continue;
    element.append(child instanceof Node ? child : String(child));
  }
  return element;
}

/** @param {string} id */
function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * Sets the children of `parent` to `wanted`. Reuses existing nodes where
 * possible, so that focus, selection and typed text survive a refresh.
 * @param {Node} parent
 * @param {Node[]} wanted
 */
function show(parent, wanted) {
  wanted.forEach((next, i) => {
    const old = parent.childNodes[i];
    if (!old) {
      parent.appendChild(next);
    } else if (!old.isEqualNode(next)) {
      adapt(old, next);
    }
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild?.remove();
}

/**
 * @param {ChildNode} old
 * @param {Node} next
 */
function adapt(old, next) {
  if (!(old instanceof Element && next instanceof Element) ||
      old.tagName !== next.tagName || old.tagName === 'INPUT') {
    old.replaceWith(next);
    return;
  }
  for (const name of old.getAttributeNames()) {
    if (!next.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const {name, value} of next.attributes) old.setAttribute(name, value);
  show(old, [...next.childNodes]);
}

/**
 * @param {string[]} names
 * @param {Child[][]} rows
 * @param {string} empty The text to show if there are no rows.
 */
function table(names, rows, empty) {
  if (rows.length === 0) return quiet(empty);
  const line = (/** @type {Child[]} */ cells) => h(
      'tr', {},
      ...cells.map(
          (cell, i) => h('td', {'data-name': names[i]}, h('span', {}, cell))));
  const head = names.map((name) => h('th', {scope: 'col'}, name));
  return h(
      'table', {}, h('thead', {}, h('tr', {}, ...head)),
      h('tbody', {}, ...rows.map(line)));
}

/** @param {Record<string, Child>} values */
function facts(values) {
  return h(
      'dl', {},
      ...Object.entries(values).map(
          ([name, value]) =>
              h('div', {}, h('dt', {}, name), h('dd', {}, value))));
}

/** @param {string} text */
function quiet(text) {
  return h('p', {class: 'quiet'}, text);
}

/**
 * @param {string} view
 * @param {string} name
 * @param {string} text
 */
function link(view, name, text = name) {
  return h('a', {href: `#/${view}/${encodeURIComponent(name)}`}, text);
}

/**
 * Returns a search form that opens `view` for the typed prefix.
 * @param {string} view
 * @param {string} prefix
 */
function finder(view, prefix) {
  return h(
      'form', {'class': 'find', 'data-view': view, 'role': 'search'},
      h('input', {
        'type': 'search',
        'value': prefix,
        'name': view,
        'placeholder': 'Prefix',
        'aria-label': `Prefix of ${view}`,
        'autocapitalize': 'none'
      }),
      h('button', {}, 'Show'));
}

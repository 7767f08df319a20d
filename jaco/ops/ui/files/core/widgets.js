// The elements that pages are built from.

import {h} from './dom.js';
import {plain} from './format.js';
import {href} from './location.js';

/** @typedef {import('./dom.js').Child} Child */
/** @typedef {import('./location.js').Query} Query */

const TONES = Object.entries({
  good: 'healthy running ready live answers successful passing stable valid',
  info: 'updating starting canary current leader',
  warn: 'paused behind pending draining ineligible queued blocked degraded ' +
      'warning restarting',
  bad:
      'down failed failing unhealthy lost offline broken expired unavailable ' +
      'unreachable',
});

/**
 * Returns the class that colours `state`.
 * @param {string} state
 */
export function toneOf(state) {
  const found = TONES.find(
      ([tone, states]) => tone === state || states.split(' ').includes(state));
  return found?.[0] ?? '';
}

/**
 * Returns a status badge. The text carries the meaning, not the colour.
 * @param {string} state
 * @param {string} text
 */
export function badge(state, text = state) {
  return h('span', {class: `badge ${toneOf(state)}`}, text);
}

/** @param {...Child} children */
export function quiet(...children) {
  return h('p', {class: 'quiet'}, children);
}

/**
 * @param {string} tone "bad", "warn", "good" or "info".
 * @param {...Child} children
 */
export function notice(tone, ...children) {
  return h('div', {class: `notice ${tone}`}, children);
}

/**
 * @param {string} path
 * @param {Child} text
 * @param {Query} query
 */
export function link(path, text, query = {}) {
  return h(
      'a', {href: href(path, query)},
      typeof text === 'string' ? plain(text) : text);
}

/**
 * Returns a link that looks like a button.
 * @param {string} path
 * @param {string} text
 * @param {Query} query
 */
export function linkButton(path, text, query = {}) {
  return h(
      'a', {'href': href(path, query), 'class': 'button', 'data-key': text},
      text);
}

/**
 * @param {string} text
 * @param {(event: any) => any} onclick
 * @param {import('./dom.js').Attributes} attributes
 */
export function button(text, onclick, attributes = {}) {
  return h(
      'button', {'type': 'button', 'data-key': text, onclick, ...attributes},
      text);
}

/** @param {...Child} children */
export function toolbar(...children) {
  return h('div', {class: 'toolbar'}, children);
}

/**
 * @param {Child} title
 * @param {...Child} actions
 */
export function heading(title, ...actions) {
  return h('div', {class: 'heading'}, h('h1', {}, title), toolbar(actions));
}

/** @param {...Child} parents The links to the pages above this one. */
export function crumbs(...parents) {
  return h(
      'nav', {'class': 'crumbs', 'aria-label': 'Breadcrumbs'},
      parents.filter(Boolean).map((parent) => [parent, ' / ']));
}

/**
 * @param {Child} title
 * @param {...Child} children
 */
export function card(title, ...children) {
  const head = h('h2', {}, title);
  return h(
      'section', {'class': 'card', 'data-key': head.firstChild?.textContent},
      Boolean(title) && head, children);
}

/**
 * Returns a table. A row keeps its identity across refreshes by its first cell.
 * @param {Child[]} names
 * @param {Child[][]} rows
 * @param {string} empty The text to show if there are no rows.
 */
export function table(names, rows, empty = 'There are none.') {
  if (rows.length === 0) return h('p', {class: 'empty'}, empty);
  const head = names.map((name) => h('th', {scope: 'col'}, name));
  const lines = rows.map((row) => {
    const cells = row.map(
        (cell, i) =>
            h('td', {'data-name': head[i]?.textContent},
              h('div', {}, typeof cell === 'string' ? plain(cell) : cell)));
    const key = cells[0].querySelector('a')?.href ?? cells[0].textContent;
    return h('tr', {'data-key': key}, cells);
  });
  return h(
      'table', {}, h('thead', {}, h('tr', {}, head)), h('tbody', {}, lines));
}

/** @param {Record<string, Child>} values Empty values are omitted. */
export function facts(values) {
  return h(
      'dl', {},
      Object.entries(values)
          .filter(([, value]) => value || value === 0)
          .map(
              ([name, value]) =>
                  h('div', {'data-key': name}, h('dt', {}, name),
                    h('dd', {},
                      typeof value === 'string' ? plain(value) : value))));
}

/**
 * @param {string} base The path of the first tab.
 * @param {Record<string, string|false>} titles By path below `base`.
 * @param {string} current
 * @param {Query} query
 */
export function tabs(base, titles, current, query = {}) {
  return h(
      'nav', {'class': 'tabs', 'aria-label': 'Sections'},
      Object.entries(titles).map(
          ([path, title]) => title &&
              h('a', {
                       'href': href(path ? `${base}/${path}` : base, query),
                       'aria-current': path === current ? 'page' : null,
                             },
                title)));
}

/**
 * @param {string} label
 * @param {string[][]} options Pairs of value and text.
 * @param {string} current
 * @param {(value: string) => void} chosen
 */
export function picker(label, options, current, chosen = () => {}) {
  return h(
      'select', {
        'aria-label': label,
        'name': label,
        'data-key': label,
        'onchange': (event) => chosen(event.target.value),
      },
      options.map(
          ([value, text = value]) =>
              h('option',
                {value, 'data-key': value, 'selected': value === current},
                plain(text))));
}

/**
 * @param {string} label
 * @param {Child} control
 */
export function field(label, control) {
  return h('label', {class: 'field'}, h('span', {}, label), control);
}

/**
 * @param {string} name
 * @param {string} label
 */
export function checkbox(name, label) {
  return h(
      'label', {class: 'check'}, h('input', {type: 'checkbox', name}), label);
}

/**
 * Returns a checkbox for each value, or nothing if there are no values.
 * @param {string} label
 * @param {string} name
 * @param {string[]} values
 * @param {string[]} chosen
 */
export function choices(label, name, values, chosen = []) {
  const boxes = values.map((value) => {
    const checked = chosen.includes(value);
    const box = h('input', {type: 'checkbox', name, value, checked});
    return h('label', {class: 'check'}, box, plain(value));
  });
  return boxes.length > 0 && h('fieldset', {}, h('legend', {}, label), boxes);
}

/**
 * Returns a labelled field for one line of text.
 * @param {string} label
 * @param {string} name
 * @param {import('./dom.js').Attributes} attributes
 */
export function textInput(label, name, attributes = {}) {
  const literal = {
    autocapitalize: 'none',
    autocomplete: 'off',
    spellcheck: 'false'
  };
  return field(label, h('input', {name, ...literal, ...attributes}));
}

/**
 * Returns a bar that shows `value` out of `max`, next to `text`.
 * @param {number} value
 * @param {number} max
 * @param {string} text
 * @param {string} tone
 */
export function gauge(value, max, text, tone = 'info') {
  return h(
      'span', {class: `gauge ${tone}`},
      h('progress', {value, 'max': max || 1, 'aria-hidden': true}), text);
}

/**
 * Returns a section that is collapsed at first.
 * @param {string} title
 * @param {...Child} children
 */
export function collapsed(title, ...children) {
  return h('details', {}, h('summary', {}, title), children);
}

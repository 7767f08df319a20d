// A table with search, filters, sorting and paging. Its state is in the
// address, so that a filtered list can be shared as a link.

import {h} from './dom.js';
import {currentQuery, setQuery} from './location.js';
import {button, card, picker, table, toolbar} from './widgets.js';

const PAGE_ROWS = 50;

/**
 * @typedef {object} List
 * @property {string} noun In the plural.
 * @property {any[]} items In their default order.
 * @property {(item: any) => string} text What the search looks at.
 * @property {Record<string, (item: any) => string>} [filters] By parameter.
 * @property {Record<string, (item: any) => string|number>} [sorts] By column.
 * @property {string[]} columns
 * @property {(item: any) => import('./dom.js').Child[]} row
 */
/** @typedef {(changes: import('./location.js').Query) => void} Change */

export const compareText = new Intl.Collator('en', {numeric: true}).compare;

/**
 * Returns whether `text` contains every word of `search`.
 * @param {string} text
 * @param {string} search
 */
export function matches(text, search) {
  const lower = text.toLowerCase();
  return search.toLowerCase().split(' ').every((word) => lower.includes(word));
}

/** @param {List} list */
function selectedItems({items, text, filters = {}, sorts = {}}) {
  const query = currentQuery();
  const active =
      Object.keys(filters).filter((name) => query[name] && query[name] !== '*');
  const found = items.filter(
      (item) => matches(text(item), query.search ?? '') &&
          active.every((name) => filters[name](item) === query[name]));
  if (!Object.keys(sorts).includes(query.sort)) return found;
  const key = sorts[query.sort];
  found.sort((a, b) => compareText(`${key(a)}`, `${key(b)}`));
  return query.desc ? found.reverse() : found;
}

/**
 * @param {List} list
 * @param {Change} change
 */
function controls({noun, items, filters = {}}, change) {
  const query = currentQuery();
  const search = h('input', {
    'type': 'search',
    'value': query.search,
    'placeholder': `Search ${noun}`,
    'aria-label': `Search ${noun}`,
    'autocapitalize': 'none',
    'oninput': (event) => change({search: event.target.value}),
  });
  return toolbar(search, Object.entries(filters).map(([name, valueOf]) => {
    const values = [...new Set([...items.map(valueOf), query[name]])].filter(
        (value) => value && value !== '*');
    const options =
        [['', `Any ${name}`], ...values.sort(compareText).map((one) => [one])];
    return (values.length > 1 || query[name]) &&
        picker(name, options, query[name] ?? '',
               (value) => change({[name]: value}));
  }));
}

/**
 * @param {string} column
 * @param {Change} change
 */
function sortButton(column, change) {
  const {sort, desc} = currentQuery();
  const order = sort !== column ? '' : desc ? 'descending' : 'ascending';
  return button(
      column, () => change({sort: column, desc: order === 'ascending' || null}),
      {class: `sort ${order}`, title: order ? `Sorted ${order}` : 'Sort'});
}

/**
 * @param {number} page
 * @param {number} total The number of items on all pages.
 * @param {Change} change
 */
function pager(page, total, change) {
  const last = Math.min(total, page * PAGE_ROWS);
  // A page is read from its top, so the focus moves to the pager there.
  const turn = (/** @type {any} */ {target}, /** @type {number} */ step) => {
    const top = target.closest('.card').querySelector('.pager');
    change({page: page + step});
    const enabled = [...top.querySelectorAll(':enabled')];
    (step > 0 ? enabled.pop() : enabled[0]).focus();
  };
  return total > PAGE_ROWS &&
      h('div', {class: 'pager toolbar'},
        `${(page - 1) * PAGE_ROWS + 1}–${last} of ${total}`,
        button('Previous', (event) => turn(event, -1), {disabled: page === 1}),
        button('Next', (event) => turn(event, 1), {disabled: last === total}));
}

/**
 * @param {List} list
 * @param {() => void} redraw
 * @param {string} title
 */
export function listCard(list, redraw, title = '') {
  /** @type {Change} */
  const change = (changes) => {
    setQuery({page: null, ...changes});
    redraw();
  };
  const found = selectedItems(list);
  const pages = Math.ceil(found.length / PAGE_ROWS);
  const page = Math.max(1, Math.min(pages, parseInt(currentQuery().page) || 1));
  const first = (page - 1) * PAGE_ROWS;
  const rows =
      found.slice(first, first + PAGE_ROWS).map((item) => list.row(item));
  const names = list.columns.map(
      (name) => list.sorts?.[name] ? sortButton(name, change) : name);
  const empty = list.items.length === 0;
  return card(
      title, !empty && controls(list, change),
      pager(page, found.length, change),
      table(
          names, rows,
          empty ? `There are no ${list.noun}.` : `No ${list.noun} match.`),
      pager(page, found.length, change));
}

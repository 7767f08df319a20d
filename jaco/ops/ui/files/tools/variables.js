// Lists, shows and edits variables. Their items are secret, so they are fetched
// only when the user asks to see or edit them.

import {ApiError, get, poll, request, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h, show} from '../core/dom.js';
import {moment, plain} from '../core/format.js';
import {navigate, setQuery} from '../core/location.js';
import {button, card, facts, field, heading, link, quiet, table} from '../core/widgets.js';

import {attempt, Pager, pathLinks, textField, toolbarForm} from './controls.js';

const PAGE_ROWS = 50;
const REFRESH_MS = 5000;

/** @param {any} variable */
function routeOf({Path}) {
  // The browser would resolve dots, and so address a different route.
  if (!/^[\w~/-]+$/.test(Path)) {
    throw new Error('a path consists of letters, digits and -_~/');
  }
  return `var/${Path}`;
}

/** @param {any} variable */
function fetchItems(variable) {
  return get(routeOf(variable), {namespace: variable.Namespace});
}

/** Returns false if the token cannot change variables on any path. */
async function mayWrite() {
  const {ReadOnly, Capabilities} =
      await get('acl/permissions', {namespace: '*'});
  return !ReadOnly && Capabilities.includes('variables');
}

/**
 * Writes or deletes a variable, unless it has changed since it was read.
 * @param {string} method
 * @param {any} variable
 * @param {object=} body
 */
async function change(method, variable, body) {
  const {Namespace: namespace, ModifyIndex: cas} = variable;
  try {
    await send(method, routeOf(variable), body, {namespace, cas});
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 409)) throw error;
    // The body of this response has the items, so it must not be shown.
    throw new Error(
        cas ? 'the variable is locked or has changed; cancel and try again' :
              'a variable with this path already exists');
  }
}

/**
 * Returns the form for a variable's items, and a function that reads it.
 * @param {Record<string, string>} items
 */
function itemEditor(items) {
  /** @type {Set<() => string[]>} */
  const readers = new Set();
  const more = button('Add item', () => add('', '').focus());
  const element = h('div', {class: 'item-editor'}, more);
  const add = (/** @type {string} */ name, /** @type {string} */ value) => {
    const key = textField('Name', {value: name, required: true});
    const text = h(
        'textarea',
        {'aria-label': 'Value', 'placeholder': 'Value', 'spellcheck': 'false'},
        value);
    // Fields normalize line breaks, which must not alter untouched items.
    const [shownName, shownValue] = [key.value, text.value];
    const read = () =>
        [key.value === shownName ? name : key.value,
         text.value === shownValue ? value : text.value];
    const row = h('div', {}, key, text, button('Remove', () => {
                    readers.delete(read);
                    row.remove();
                    more.focus();
                  }));
    readers.add(read);
    more.before(row);
    return key;
  };
  Object.entries(items).forEach(([name, value]) => add(name, value));
  const readItems = () => {
    const edited = Object.fromEntries([...readers].map((read) => read()));
    if (Object.keys(edited).length < readers.size) {
      throw new Error('two items have the same name');
    }
    return edited;
  };
  return {element, readItems};
}

/** @param {string} prefix */
function create(prefix) {
  const path = textField('Path', {value: prefix, required: true});
  const namespace = textField('Namespace', {value: 'default', required: true});
  const {element, readItems} = itemEditor({'': ''});
  return confirmAction({
    title: 'New variable',
    body: [field('Path', path), field('Namespace', namespace), element],
    verb: 'Create',
    run: async () => {
      const variable = {
        Path: path.value,
        Namespace: namespace.value,
        ModifyIndex: 0
      };
      await change('PUT', variable, {Items: readItems()});
      navigate('variables', {path: path.value, namespace: namespace.value});
    },
  });
}

/** @param {any} variable With its items. */
function edit(variable) {
  const {element, readItems} = itemEditor(variable.Items ?? {});
  return confirmAction({
    title: `Edit ${variable.Path}`,
    body: [element, quiet('Tasks whose templates use it may restart.')],
    verb: 'Save',
    run: async () => {
      await change('PUT', variable, {Items: readItems()});
      return `Saved ${variable.Path}`;
    },
  });
}

/** @param {any} variable */
function remove(variable) {
  return confirmAction({
    title: `Delete ${variable.Path}?`,
    body: 'Variables have no history, so this cannot be undone.',
    verb: 'Delete',
    danger: true,
    run: async () => {
      await change('DELETE', variable);
      navigate('variables');
    },
  });
}

/**
 * Returns a row whose value enters the document only while it is shown.
 * @param {[string, string]} item
 */
function itemRow([name, value]) {
  const mask = '••••••••';
  const text = h('span', {class: 'mono secret'}, mask);
  const reveal = button('Show', () => {
    const hidden = reveal.textContent === 'Show';
    text.textContent = hidden ? plain(value) : mask;
    reveal.textContent = hidden ? 'Hide' : 'Show';
  });
  const copy = button('Copy', async () => {
    copy.textContent = await navigator.clipboard.writeText(value).then(
        () => 'Copied', () => 'Copying was denied');
  }, {hidden: !navigator.clipboard});
  return [name, text, h('div', {class: 'toolbar'}, reveal, copy)];
}

/**
 * @param {any} variable
 * @param {HTMLElement} problem
 */
function itemsCard(variable, problem) {
  const load = () => attempt(problem, 'read the items', async () => {
    const rows = Object.entries((await fetchItems(variable)).Items ?? {});
    content.replaceChildren(table(['Name', 'Value', ''], rows.map(itemRow)));
    content.querySelector('button')?.focus();
  });
  const content =
      h('div', {class: 'hidden-value'},
        quiet('Items are secret, so they are fetched only on request.'),
        button('Load items', load));
  return card('Items', content);
}

/**
 * @param {HTMLElement} root
 * @param {any} variable Its path and namespace.
 * @param {boolean} writable
 * @param {AbortSignal} signal
 */
function mountVariable(root, variable, writable, signal) {
  const {Path: path, Namespace: namespace} = variable;
  const [stale, problem] = [h('div', {}), h('div', {})];
  const content = h('div', {class: 'tool'});
  const actions = [
    button(
        'Edit',
        () => attempt(
            problem, 'edit the variable',
            async () => {
              if (await edit(await fetchItems(variable))) await load();
            }),
        {hidden: true}),
    button('Delete', () => remove(variable), {class: 'danger', hidden: true}),
  ];
  // Only the list has a variable's metadata without its items.
  const load = () => attempt(stale, 'read the variable', async () => {
    const [first] = await get('vars', {prefix: path, namespace, per_page: 1});
    const exists = first?.Path === path;
    actions.forEach((action) => action.hidden = !exists || !writable);
    if (!exists) {
      show(
          content,
          quiet('This variable does not exist, or you may not list it.'));
    } else if (first.ModifyIndex !== variable.ModifyIndex) {
      variable = first;
      content.replaceChildren(
          card('', facts({
                 Namespace: namespace,
                 Created: moment(first.CreateTime),
                 Modified: moment(first.ModifyTime),
                 Index: first.ModifyIndex,
                 Lock: first.Lock && 'held',
               })),
          itemsCard(first, problem));
    }
  });
  root.append(
      pathLinks(
          'All variables', path,
          (prefix, name) => link('variables', name, {prefix})),
      heading(plain(path), actions), stale, problem, content);
  poll(load, REFRESH_MS, signal);
}

/**
 * @param {HTMLElement} root
 * @param {URLSearchParams} query
 * @param {boolean} writable
 * @param {AbortSignal} signal
 */
function mountList(root, query, writable, signal) {
  const namespace = query.get('namespace') ?? '*';
  const [problem, list] = [h('div', {}), h('div', {})];
  const row = (/** @type {any} */ one) =>
      [link('variables', one.Path, {path: one.Path, namespace: one.Namespace}),
       one.Namespace, moment(one.ModifyTime)];
  const load = () => attempt(problem, 'list the variables', async () => {
    const page = {prefix: prefix.value, next_token: pager.cursor};
    const response = await request(
        'vars',
        {query: {...page, namespace, per_page: PAGE_ROWS, stale: true}});
    const rows = (await response.json()).map(row);
    if (page.prefix !== prefix.value || page.next_token !== pager.cursor) {
      return;
    }
    show(
        list,
        table(
            ['Path', 'Namespace', 'Modified'], rows,
            page.prefix ? 'No variable has this prefix.' :
                          'There are no variables.'));
    pager.update(response.headers.get('X-Nomad-NextToken') ?? '', '');
  });
  const pager = new Pager(query.get('from') ?? '', () => {
    setQuery({prefix: prefix.value, from: pager.cursor});
    load();
  });
  const prefix = textField('Path prefix', {
    type: 'search',
    value: query.get('prefix'),
    oninput: () => pager.rewind(),
  });
  root.append(
      heading(
          'Variables',
          writable && button('New variable', () => create(prefix.value))),
      toolbarForm(load, prefix, pager.element), problem, card('', list));
  poll(load, REFRESH_MS, signal);
}

/**
 * @param {HTMLElement} root
 * @param {{query: URLSearchParams}} props
 * @param {AbortSignal} signal
 */
export async function mountVariables(root, {query}, signal) {
  const writable = await mayWrite().catch(() => false);
  if (signal.aborted) return;
  const page = root.appendChild(h('div', {class: 'tool'}));
  const variable = {
    Path: query.get('path'),
    Namespace: query.get('namespace') ?? 'default'
  };
  if (variable.Path) {
    mountVariable(page, variable, writable, signal);
  } else {
    mountList(page, query, writable, signal);
  }
}

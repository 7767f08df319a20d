// Creates, edits and deletes policies, ACL roles and namespaces.

import {get, optional, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {button, choices, field, textInput, toolbar} from '../core/widgets.js';

import {withLineNumbers} from './editor.js';

const EXAMPLE_RULES = `namespace "default" {
  policy       = "read"
  capabilities = ["read-logs"]
}
`;

/**
 * @typedef {object} Kind
 * @property {string} noun
 * @property {string} byName The API path that a name follows.
 * @property {(item: any) => string} path Where an item is written.
 * @property {string} deletion What to know before deleting one.
 * @property {(item: any) => any} [fields] Besides the name and description.
 * @property {(form: FormData) => object} [values] The values of `fields`.
 */

/** @type {Kind} */
export const POLICY = {
  noun: 'policy',
  byName: 'acl/policy/',
  path: ({Name}) => `acl/policy/${encodeURIComponent(Name)}`,
  deletion: 'Its rules stop applying at once, including those that deny.',
  fields: ({Rules = EXAMPLE_RULES}) => {
    const options = {name: 'rules', rows: 12, wrap: 'off', spellcheck: 'false'};
    return field('Rules', withLineNumbers(h('textarea', options, Rules)));
  },
  values: (form) => ({Rules: form.get('rules')}),
};

/** @type {Kind} */
export const ROLE = {
  noun: 'role',
  byName: 'acl/role/name/',
  path: ({ID}) => ID ? `acl/role/${ID}` : 'acl/role',
  deletion: 'Its tokens lose it, even if you create the role again.',
  fields: async ({Policies}) => {
    const names = (/** @type {any[]} */ all) => all.map(({Name}) => Name);
    const all = names(await get('acl/policies'));
    if (all.length === 0) throw new Error('Create a policy first.');
    return choices('Policies', 'policy', all, names(Policies ?? []));
  },
  values: (form) => ({Policies: form.getAll('policy').map((Name) => ({Name}))}),
};

/** @type {Kind} */
export const NAMESPACE = {
  noun: 'namespace',
  byName: 'namespace/',
  path: ({Name}) => `namespace/${encodeURIComponent(Name)}`,
  deletion: 'This fails while the namespace is in use.',
};

/**
 * Opens the form of an item. Members that the form lacks keep their values.
 * @param {Kind} kind
 * @param {string} name Empty for a new item.
 */
export async function editItem(kind, name = '') {
  const old = name ? await get(kind.byName + encodeURIComponent(name)) : {};
  return confirmAction({
    title: name ? `Edit the ${kind.noun} ${name}` : `New ${kind.noun}`,
    body: [
      !name && textInput('Name', 'name', {required: true}),
      textInput('Description', 'description', {value: old.Description}),
      await kind.fields?.(old),
    ],
    verb: 'Save',
    run: async (form) => {
      const Name = name || `${form.get('name')}`.trim();
      // The API overwrites without a condition.
      const now = await optional(get(kind.byName + encodeURIComponent(Name)));
      if (now?.ModifyIndex !== old.ModifyIndex) {
        const why = name ? 'has changed since you opened it' : 'already exists';
        throw new Error(`The ${kind.noun} ${Name} ${why}.`);
      }
      const Description = form.get('description');
      const item = {...old, Name, Description, ...kind.values?.(form)};
      await send('PUT', kind.path(item), item);
      return `Saved ${Name}.`;
    },
  });
}

/**
 * @param {Kind} kind
 * @param {any} item
 */
export function itemButtons(kind, item) {
  const remove = () => confirmAction({
    title: `Delete the ${kind.noun} ${item.Name}?`,
    body: kind.deletion,
    verb: 'Delete',
    danger: true,
    run: () => send('DELETE', kind.path(item)),
  });
  const permanent = kind === NAMESPACE && item.Name === 'default';
  return toolbar(
      button('Edit', () => editItem(kind, item.Name)),
      !permanent && button('Delete', remove, {class: 'danger'}));
}

// Tokens, policies, roles and namespaces.

import {read} from '../core/api.js';
import {h} from '../core/dom.js';
import {age, plain} from '../core/format.js';
import {listCard} from '../core/list.js';
import {live} from '../core/live.js';
import {can} from '../core/session.js';
import {badge, button, card, heading, link, tabs, toolbar} from '../core/widgets.js';

import {editItem, itemButtons, NAMESPACE, POLICY, ROLE} from './access_forms.js';
import {issueToken, tokenButtons, tokenState} from './tokens.js';

/** @param {string} name */
function policyLink(name) {
  return [
    link(`administration/policies/${encodeURIComponent(name)}`, name), ' '
  ];
}

/** @param {any} token */
function tokenRow(token) {
  const {roles = [], policies = []} = token;
  const kinds = [
    token.agent ? 'agent' : roles.length + policies.length === 0 && 'operator',
    token.allow_privileged && 'privileged',
    token.read_only && 'read-only',
    token.global && 'global',
  ];
  return [
    token.identity,
    [
      [...kinds, ...roles].map((name) => name && badge('', plain(name))),
      policies.map(policyLink)
    ],
    age(token.issued_at),
    token.expires_at ? age(token.expires_at) : 'never',
    badge(tokenState(token)),
  ];
}

/**
 * @type {{noun: string, path: string, columns: string[],
 *     kind?: import('./access_forms.js').Kind,
 *     row: (item: any) => import('../core/dom.js').Child[]}[]}
 */
const LISTS = [
  {
    noun: 'tokens',
    path: 'tokens',
    columns: ['Name', 'Permissions', 'Issued', 'Expires', 'Status'],
    row: tokenRow
  },
  {
    noun: 'policies',
    path: 'acl/policies',
    kind: POLICY,
    columns: ['Name', 'Description'],
    row: (one) => [policyLink(one.Name), one.Description]
  },
  {
    noun: 'roles',
    path: 'acl/roles',
    kind: ROLE,
    columns: ['Name', 'Description', 'Policies'],
    row: (one) =>
        [one.Name, one.Description,
         one.Policies?.map((/** @type {any} */ {Name}) => policyLink(Name))]
  },
  {
    noun: 'namespaces',
    path: 'namespaces',
    kind: NAMESPACE,
    columns: ['Name', 'Description'],
    row: (
        one) => [link('jobs', one.Name, {namespace: one.Name}), one.Description]
  },
];
const TITLES = {
  tokens: 'Tokens',
  policies: 'Policies',
  roles: 'Roles',
  namespaces: 'Namespaces'
};

/** @type {import('../router.js').Page} */
export function administrationPage(root, {id, tab: name}, signal) {
  const list = LISTS.find(({noun}) => noun === id) ?? LISTS[0];
  const {noun, kind} = list;
  const writes = can('operator') && can('operator:write');
  const create = kind ? button(`New ${kind.noun}`, () => editItem(kind)) :
                        button('New token', issueToken);
  root.append(
      heading('Access', writes && create),
      tabs('administration', TITLES, noun));
  if (kind === POLICY && name) {
    const edit = () => editItem(kind, name);
    return live(
        root, signal, () => read(kind.path({Name: name})),
        ({Rules}) => card(
            [plain(name), writes && toolbar(button('Edit', edit))],
            h('pre', {}, plain(Rules))));
  }
  const text = (/** @type {any} */ one) => one.identity ?? one.Name;
  const row = (/** @type {any} */ one) => {
    const buttons = kind ? itemButtons(kind, one) : tokenButtons(one);
    return [...list.row(one), writes && buttons];
  };
  const columns = [...list.columns, ''];
  const filters = kind ? undefined : {status: tokenState};
  return live(root, signal, () => read(list.path), (found, redraw) => {
    const items = found.tokens ?? found;
    return listCard({noun, items, text, filters, columns, row}, redraw);
  });
}

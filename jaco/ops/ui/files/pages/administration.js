// Tokens, policies, roles and namespaces, which the CLI changes.

import {read} from '../core/api.js';
import {h} from '../core/dom.js';
import {age, plain, withCode} from '../core/format.js';
import {listCard} from '../core/list.js';
import {live} from '../core/live.js';
import {badge, card, heading, link, quiet, tabs} from '../core/widgets.js';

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
  ];
  return [
    token.identity,
    [
      [...kinds, ...roles].map((name) => name && badge('', plain(name))),
      policies.map(policyLink)
    ],
    age(token.issued_at),
    token.revoked_at     ? badge('bad', 'revoked') :
        token.expires_at ? age(token.expires_at) :
                           'never',
  ];
}

/**
 * @type {{noun: string, path: string, command: string, columns: string[],
 *     row: (item: any) => import('../core/dom.js').Child[]}[]}
 */
const LISTS = [
  {
    noun: 'tokens',
    path: 'tokens',
    command: 'token',
    columns: ['Name', 'Permissions', 'Issued', 'Expires'],
    row: tokenRow
  },
  {
    noun: 'policies',
    path: 'acl/policies',
    command: 'acl policy',
    columns: ['Name', 'Description'],
    row: (one) => [policyLink(one.Name), one.Description]
  },
  {
    noun: 'roles',
    path: 'acl/roles',
    command: 'acl role',
    columns: ['Name', 'Description', 'Policies'],
    row: (one) =>
        [one.Name, one.Description,
         one.Policies?.map((/** @type {any} */ {Name}) => policyLink(Name))]
  },
  {
    noun: 'namespaces',
    path: 'namespaces',
    command: 'namespace',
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
  root.append(
      heading('Access'), tabs('administration', TITLES, list.noun),
      quiet(withCode(`To make changes, use \`jaco ${list.command}\`.`)));
  if (id === 'policies' && name) {
    return live(
        root, signal, () => read(`acl/policy/${encodeURIComponent(name)}`),
        ({Rules}) => card(plain(name), h('pre', {}, plain(Rules))));
  }
  const text = (/** @type {any} */ one) => one.identity ?? one.Name;
  return live(
      root, signal, () => read(list.path),
      (found, redraw) =>
          listCard({...list, text, items: found.tokens ?? found}, redraw));
}

// Issues, rotates and revokes tokens.

import {get, send} from '../core/api.js';
import {confirmAction, showModal} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {plain} from '../core/format.js';
import {identity} from '../core/session.js';
import {button, choices, field, picker, textInput, toolbar} from '../core/widgets.js';

const ROLES = [
  'read-only', 'metrics', 'jobs', 'raw-exec', 'exec', 'node-exec', 'files',
  'variables', 'keys:root', 'agent', 'operator', 'privileged'
];
// In hours.
const LIFETIMES = [
  ['1', 'In 1 hour'], ['24', 'In 1 day'], ['720', 'In 30 days'],
  ['8760', 'In 1 year'], ['', 'Never']
];
const GRACE_PERIODS =
    [['0s', 'At once'], ['1h', 'In 1 hour'], ['24h', 'In 1 day']];

/** @param {any} token */
export function tokenState({revoked_at: revoked, expires_at: expires}) {
  if (revoked) return 'revoked';
  return Date.parse(expires) <= Date.now() ? 'expired' : 'valid';
}

/** @param {{identity: string, token: string}} issued */
function showSecret(issued) {
  const title = plain(`The secret of ${issued.identity}`);
  const dialog = h('dialog', {'aria-label': title});
  const secret = textInput('Copy it now. It is not shown again.', 'secret', {
    value: issued.token,
    readonly: true,
    onfocus: (event) => event.target.select(),
  });
  dialog.append(
      h('div', {class: 'stack'}, h('h2', {}, title), secret,
        toolbar(button('Done', () => dialog.close()))));
  // The dialog that asked for the secret closes first.
  setTimeout(() => showModal(dialog));
}

/** @param {FormData} form */
async function issue(form) {
  const name = form.get('name');
  const [roles, policies] = [form.getAll('role'), form.getAll('policy')];
  // The API would make such a token an operator.
  if (roles.length + policies.length === 0) {
    throw new Error('Select at least one role or policy.');
  }
  /** @type {{tokens: any[]}} */
  const {tokens} = await get('tokens');
  const ended = tokens.find(
      (one) => one.identity === name && tokenState(one) !== 'valid');
  const ms = Number(form.get('lifetime')) * 3600e3;
  const body = {
    'identity': name,
    roles,
    policies,
    'expires_at': ms ? new Date(Date.now() + ms) : undefined,
    'replaces': ended?.modify_index,
  };
  showSecret(await send('POST', 'token', body));
}

export async function issueToken() {
  /** @type {any[][]} */
  const [roles, policies] =
      await Promise.all([get('acl/roles'), get('acl/policies')]);
  return confirmAction({
    title: 'New token',
    body: [
      textInput('Name', 'name', {required: true}),
      choices('Built-in roles', 'role', ROLES),
      choices('ACL roles', 'role', roles.map(({Name}) => `acl:${Name}`)),
      choices('Policies', 'policy', policies.map(({Name}) => Name)),
      field('Expires', picker('lifetime', LIFETIMES, '720')),
    ],
    verb: 'Issue',
    run: issue,
  });
}

/** @param {any} token */
export function tokenButtons(token) {
  if (tokenState(token) !== 'valid') return null;
  const path = `token/${encodeURIComponent(token.identity)}`;
  const own = token.identity === identity();
  const rotate = () => confirmAction({
    title: `Give ${token.identity} a new secret?`,
    body: field('The old secret expires', picker('grace', GRACE_PERIODS, '')),
    verb: 'Rotate',
    run: async (form) => showSecret(
        await send('POST', `${path}/rotate`, {grace: form.get('grace')})),
  });
  const revoke = () => confirmAction({
    title: `Revoke ${token.identity}${token.global ? ' in all regions' : ''}?`,
    body: own ? 'This is your own token, so you will be signed out.' :
                'The token and its browser sessions stop working at once.',
    verb: 'Revoke',
    danger: true,
    run: () => send('DELETE', path),
  });
  // Rotating the user's own token would end the session that shows the secret.
  return toolbar(
      !own && button('Rotate', rotate),
      button('Revoke', revoke, {class: 'danger'}));
}

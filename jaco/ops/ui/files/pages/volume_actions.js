// The dialogs that start operations on volumes. The server plans each
// operation, and decides whether it needs the user's consent to a loss.

import {ApiError, get, optional, read, send, sleep} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {age, moment, plain, size, withCode} from '../core/format.js';
import {can} from '../core/session.js';
import {field, notice, picker, textInput} from '../core/widgets.js';

import {nodeState} from './nodes.js';

const LISTING_POLL_MS = 500;
// In seconds.
const INTERVALS = [
  ['60', 'Every minute'], ['300', 'Every 5 minutes'], ['3600', 'Every hour'],
  ['86400', 'Every day']
];
/** @type {Record<string, string>} By the state of a copy. */
export const ADOPTION_VERBS = {
  standby: 'Promote',
  found: 'Adopt',
  retired: 'Adopt',
  deleted: 'Undelete'
};

/** @param {any} operation */
export function isUnfinished({Phase}) {
  return Phase !== 'done' && Phase !== 'failed';
}

/**
 * @param {any} copy Has no ID if the volume exists only in backups.
 * @param {object} request
 */
async function start({ID, Name, Namespace: namespace}, request) {
  const result = await send(
      'PUT', 'volumes/operations', {Volume: ID ?? Name, ...request},
      {namespace});
  if (result.Errors?.length) throw new Error(result.Errors.join('\n'));
  return result;
}

/**
 * Asks for confirmation, and a second time if the server wants consent.
 * @param {any} copy
 * @param {string} verb
 * @param {import('../core/dom.js').Child} body
 * @param {(form: FormData) => object} requestOf
 */
async function confirmOperation(copy, verb, body, requestOf) {
  const name = copy.Name || copy.ID;
  let request = {};
  let loss = '';
  const submit = async (AcceptLoss = false) => {
    const {Notes} = await start(copy, {...request, AcceptLoss});
    return Notes?.join(' ') || 'The operation has started.';
  };
  const run = (/** @type {FormData} */ form) => {
    request = requestOf(form);
    return submit().catch((error) => {
      if (!(error instanceof ApiError) || error.status !== 409 ||
          !error.message.includes('--accept-loss')) {
        throw error;
      }
      loss = error.message.replace(/^volume/, 'Volume')
                 .replace(/;[^;\n]*--accept-loss.*/, '.');
    });
  };
  if (!await confirmAction({title: `${verb}: ${name}`, body, verb, run}) ||
      !loss) {
    return;
  }
  await confirmAction({
    title: `Replace the data of volume ${name}?`,
    body: notice(
        'warn', loss.split('\n').map((line) => h('p', {}, withCode(line)))),
    verb: 'Accept the loss',
    danger: true,
    run: () => submit(true),
  });
}

/**
 * Returns a field for a node. Without permission to list nodes, it takes text.
 * @param {string} excluded
 * @param {string} chosen
 */
async function nodeField(excluded = '', chosen = '') {
  /** @type {any[]?} */
  const nodes = await optional(read('nodes'));
  if (!nodes) return textInput('Node (optional)', 'node');
  const options =
      nodes.filter((one) => one.ID !== excluded && nodeState(one) === 'ready')
          .map((one) => [one.ID, one.Name]);
  return field(
      'Node',
      picker('node', [['', 'Choose automatically'], ...options], chosen));
}

/** @return {Promise<any[]?>} Null unless the user is an operator. */
export async function readRepositories() {
  return can('operator') ? optional(read('volumes/repositories')) : null;
}

async function repositoryField() {
  const all = await readRepositories();
  if (!all) return textInput('Repository (if there are several)', 'repository');
  if (all.length === 0) {
    return notice('info', withCode('First run `jaco volume repository add`.'));
  }
  return field(
      'Repository', picker('repository', all.map((one) => [one.Name]), ''));
}

/** @param {any} volume */
export async function backUp(volume) {
  const body = [
    'Its services pause briefly, so that the backup is of one instant.',
    await repositoryField()
  ];
  return confirmOperation(
      volume, 'Back up', body,
      (form) => ({Kind: 'backup', Repository: form.get('repository') ?? ''}));
}

/** @param {any} volume */
export async function move(volume) {
  const body = [
    'Its services run during the copy, and stop for the last changes. ' +
        'Their other volumes move too.',
    await nodeField(volume.NodeID)
  ];
  return confirmOperation(
      volume, 'Move', body, (form) => ({Kind: 'move', Node: form.get('node')}));
}

/** @param {any} volume */
export async function setStandby(volume) {
  const {NodeID, Interval = 300e9} = volume.Standby ?? {};
  const present = `${Interval / 1e9}`;
  const options = [...INTERVALS];
  if (!options.some(([seconds]) => seconds === present)) {
    options.unshift([present, `Every ${present} s`]);
  }
  if (NodeID) options.push(['0', 'Turn the standby off']);
  const body = [
    'Another node keeps a copy, which you can promote if this node is lost.',
    await nodeField(volume.NodeID, NodeID),
    field('Refresh', picker('interval', options, present))
  ];
  return confirmOperation(volume, 'Set standby', body, (form) => {
    const ns = Math.round(Number(form.get('interval')) * 1e9);
    return ns ? {Kind: 'standby', Node: form.get('node'), Interval: ns} :
                {Kind: 'standby', Off: true};
  });
}

/**
 * Puts a standby, found, retired or deleted copy into use.
 * @param {any} copy
 * @param {any[]} copies All copies of that name.
 */
export function adopt(copy, copies) {
  const verb = ADOPTION_VERBS[copy.Copy];
  const last = copy.History?.slice(-1)[0];
  const since = copy.DataTime ?
      [
        'Its data is from ', age(copy.DataTime), ' (', moment(copy.DataTime),
        '), and lacks all later writes.'
      ] :
      copy.Copy === 'deleted' ?
      ['It was deleted ', age(last?.Time), '.'] :
      [
        'The time of its last write is unknown. ',
        copy.CreateTime > 0 && ['It was created ', age(copy.CreateTime), '.']
      ];
  const body = [
    h('p', {}, plain(`Services will use the copy on ${copy.NodeName}. `),
      since),
    !copy.Name && textInput('Name', 'name', {required: true})
  ];
  // A promotion names the volume, so that its services' other volumes follow.
  const promoted = verb === 'Promote' &&
      copies.find(
          (one) => one.Copy === 'current' && one.OriginID === copy.OriginID);
  return confirmOperation(
      promoted || copy, verb, body,
      (form) => ({Kind: verb.toLowerCase(), Name: form.get('name') ?? ''}));
}

/**
 * Returns the finished operation that lists a volume's backups.
 * @param {any} volume
 * @param {FormData} form
 * @param {AbortSignal} closed
 */
async function listBackups(volume, form, closed) {
  const {Operations: [{ID}]} = await start(
      volume, {Kind: 'list', Repository: form.get('repository') ?? ''});
  for (; !closed.aborted; await sleep(LISTING_POLL_MS)) {
    const listing =
        await get(`volumes/operation/${ID}`, {namespace: volume.Namespace});
    if (isUnfinished(listing)) continue;
    /** @type {any[]} */
    const all = listing.Backups ?? [];
    const backups = all.filter(({Name}) => Name === volume.Name);
    if (backups.length > 0) return {ID, backups};
    throw new Error(
        listing.Error || 'The repository has no backup of this volume.');
  }
  return null;
}

/** @param {any} volume */
export async function restore(volume) {
  /** @type {any} */
  let listing;
  const listed = await confirmAction({
    title: `Restore: ${volume.Name}`,
    body: await repositoryField(),
    verb: 'List backups',
    run: async (form, closed) => listing =
        await listBackups(volume, form, closed),
  });
  if (!listed) return;
  const options = listing.backups.map((/** @type {any} */ one) => {
    const parts = [
      one.ID.slice(0, 8), age(one.Time).textContent,
      moment(one.Time).textContent, one.NodeName, size(one.Bytes)
    ];
    if (one.RestoredFrom) {
      const time = moment(one.RestoredFromTime).textContent;
      parts.push(`restored from ${one.RestoredFrom} of ${time}`);
    }
    return [one.ID, parts.join(', ')];
  });
  const body = [
    'Its services restart without the writes since the backup. ' +
        'The present data is kept as a retired copy.',
    field('Backup', picker('backup', options, '')), await nodeField()
  ];
  await confirmOperation(volume, 'Restore', body, (form) => ({
                                                    Kind: 'restore',
                                                    Listing: listing.ID,
                                                    Backup: form.get('backup'),
                                                    Node: form.get('node')
                                                  }));
}

/** @param {any} operation */
export function cancelOperation({ID, Kind, Namespace: namespace}) {
  return confirmAction({
    title: `Stop the ${Kind} operation?`,
    body: 'The volumes keep their present data and node.',
    verb: 'Stop',
    run: () =>
        send('DELETE', `volumes/operation/${ID}`, undefined, {namespace}),
  });
}

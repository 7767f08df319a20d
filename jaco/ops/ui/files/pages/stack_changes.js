// Describes how two revisions of a stack differ, in the words of a Compose
// file. The CLI's stack_changes.cc does the same.

import {h} from '../core/dom.js';
import {plain} from '../core/format.js';
import {quiet} from '../core/widgets.js';

// The key of a group's meta that `jaco apply --recreate` also changes.
export const RECREATED_MARK = 'jaco.recreated';
export const MARKS = [RECREATED_MARK, 'jaco.retried'];

// The subjects of a Compose file, and the members of a group, a task or its
// Config that each decides.
const ASPECTS = Object.entries({
  'image': [
    'image', 'image_digest', 'image_user', 'image_volumes', 'image_healthcheck',
    'image upload'
  ],
  'number of replicas': ['Count'],
  'command': ['command', 'args', 'entrypoint'],
  'environment': ['Env'],
  'secrets or configs': ['Templates'],
  'files': ['files upload'],
  'mounts': ['mount', 'volumes', 'inner_volumes', 'VolumeMounts', 'Volumes'],
  'ports': ['IngressPorts', 'ports'],
  'routes': ['Routes'],
  'networks': ['Networks', 'network_mode'],
  'health check': ['Checks'],
  'dependencies': ['DependsOn'],
  'resources': ['Resources', 'memory_hard_limit', 'unlimited_memory'],
  'labels': ['labels'],
  'placement':
      ['Constraints', 'Affinities', 'Spreads', 'EveryNode', 'NodePool'],
  'update settings': ['Update', 'Migrate', 'ShutdownDelay'],
});
const OTHER_ASPECT = 'other settings';

/**
 * Serializes `value` for comparisons, without `ignored` and empty members.
 * @param {any} value
 * @param {string[]} ignored
 * @return {string}
 */
export function essence(value, ignored = MARKS) {
  if (typeof value !== 'object') return JSON.stringify(value) ?? '';
  const members = Object.entries(value ?? {}).map(([name, member]) => {
    const text = ignored.includes(name) ? '' : essence(member, ignored);
    return text && `${name}(${text})`;
  });
  return members.join('');
}

/**
 * Adds the serialized members of a group or a task to `members`.
 * @param {object} object
 * @param {Map<string, string>} members
 */
function addMembers(object, members) {
  const add = (/** @type {string} */ name, /** @type {any} */ value) =>
      members.set(name, (members.get(name) ?? '') + essence(value));
  for (const [name, value] of Object.entries(object ?? {})) {
    if (name === 'Config') {
      addMembers(value, members);
    } else if (name === 'Uploads') {
      for (const one of value ?? []) add(`${one.Type} upload`, one);
    } else if (name === 'Services') {
      // The rest of a service's registration follows from its ports.
      for (const one of value ?? []) add('Checks', one.Checks);
    } else if (name !== 'Tasks') {
      add(name, value);
    }
  }
}

/** @typedef {{group: any, task: any, members: Map<string, string>}} Service */

/**
 * @param {any} job
 * @return {Map<string, Service>}
 */
function servicesOf(job) {
  const services = new Map();
  for (const group of job.TaskGroups) {
    for (const task of group.Tasks) {
      const members = new Map([['NodePool', job.NodePool]]);
      addMembers(group, members);
      addMembers(task, members);
      services.set(task.Name, {group, task, members});
    }
  }
  return services;
}

/**
 * Returns an empty string if the service stays as it is.
 * @param {Service|undefined} before
 * @param {Service|undefined} after
 * @param {string} origin
 */
function changeOf(before, after, origin) {
  if (!before || !after) return after ? 'added' : 'removed';
  const changed = new Set();
  for (const name of [...before.members.keys(), ...after.members.keys()]) {
    if ((before.members.get(name) ?? '') === (after.members.get(name) ?? '')) {
      continue;
    }
    const aspect = ASPECTS.find(([, members]) => members.includes(name));
    changed.add(aspect?.[0] ?? OTHER_ASPECT);
  }
  if (changed.size === 0) {
    const [was, is] = [before, after].map(({group}) => group.Meta);
    return was?.[RECREATED_MARK] === is?.[RECREATED_MARK] ? '' : 'recreated';
  }
  /** @type {Record<string, any>} */
  const values = {
    'image': after.task.Config?.image,
    'number of replicas': `${after.group.Count}`
  };
  const names =
      [...ASPECTS.map(([name]) => name), OTHER_ASPECT]
          .filter((name) => changed.has(name))
          .map((name) => values[name] ? `${name} (${values[name]})` : name);
  const last = names.pop();
  const others = names.length > 0 ? `${names.join(', ')} and ` : '';
  return `the ${others}${last} of ${origin}`;
}

/**
 * Returns a paragraph for each service that differs between the jobs.
 * @param {any} before
 * @param {any} after
 * @param {string} origin Names `after`, as in "revision 2".
 */
export function stackChanges(before, after, origin) {
  const [was, is] = [before, after].map(servicesOf);
  const names = new Set([...is.keys(), ...was.keys()]);
  const lines = [];
  for (const name of names) {
    const text = changeOf(was.get(name), is.get(name), origin);
    if (!text) continue;
    lines.push(h('p', {}, h('b', {}, plain(name)), plain(`: ${text}`)));
  }
  if (lines.length === 0) return quiet('No service’s settings change.');
  return [lines, lines.length < names.size && quiet('The rest is unchanged.')];
}

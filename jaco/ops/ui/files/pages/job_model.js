// Facts about the JSON of jobs and allocations.

import {optional, read} from '../core/api.js';
import {jobPath} from '../core/location.js';
import {link} from '../core/widgets.js';

/** @param {any} job */
export function isStack(job) {
  return Boolean(job.Meta?.['jaco.compose']);
}

/**
 * Returns whether the job only launches other jobs.
 * @param {any} job
 */
export function isParent(job) {
  return !job.ParentID && Boolean(job.Periodic || job.ParameterizedJob);
}

/** @param {any} job */
export function typeOf(job) {
  if (isStack(job)) return 'stack';
  if (!isParent(job)) return job.Type;
  return job.ParameterizedJob ? 'parameterized' : 'periodic';
}

/**
 * Names a version as the job's commands do. Revisions of stacks count from 1.
 * @param {any} job
 * @param {number} version
 */
export function versionName(job, version = job.Version) {
  return isStack(job) ? `revision ${version + 1}` : `version ${version}`;
}

/**
 * Returns the StatusDescription of a deployment, which may name a version.
 * @param {any} job
 * @param {{StatusDescription: string}} deployment
 */
export function statusText(job, {StatusDescription: text}) {
  if (!isStack(job)) return text;
  return text.replace(
      /job version (\d+)/, (all, version) => versionName(job, Number(version)));
}

/**
 * Returns an allocation with the name that the job's commands use, such as
 * "shop-web-0" for a replica of a stack.
 * @param {any} alloc
 * @param {any} job
 */
export function withReplicaName(alloc, job) {
  if (!isStack(job)) return alloc;
  const isGlobal = alloc.EveryNode || job.Type.startsWith('sys') ||
      job.TaskGroups?.some(
          (/** @type {any} */ group) =>
              group.Name === alloc.TaskGroup && group.EveryNode);
  const suffix = isGlobal ? alloc.NodeName : /\[(\d+)\]$/.exec(alloc.Name)?.[1];
  return {...alloc, Name: `${job.ID}-${alloc.TaskGroup}-${suffix}`};
}

/**
 * Returns the job's path in the API.
 * @param {{ID: string}} job
 * @param {string} rest
 */
export function jobApi(job, rest = '') {
  return `job/${encodeURIComponent(job.ID)}${rest}`;
}

/**
 * Returns the file that the job was submitted as, or null.
 * @param {any} job
 */
export function readSource(job) {
  return optional(read(
      jobApi(job, '/submission'),
      {namespace: job.Namespace, version: job.Version}));
}

// The format of the files that `jaco apply` stores. The editor cannot run them,
// because it lacks the rest of their project.
export const PROJECT_FORMAT = 'compose-project';

/**
 * Returns `name`, followed by its namespace unless that is the default one.
 * @param {string} name
 * @param {string} namespace
 */
export function qualified(name, namespace) {
  return namespace === 'default' ? name : `${name} (${namespace})`;
}

/**
 * @param {string} id
 * @param {string} namespace
 */
export function jobLink(id, namespace) {
  return link(jobPath(id, namespace), qualified(id, namespace));
}

/**
 * Returns a link to the list that has the job.
 * @param {any} job
 */
export function listLink(job) {
  return isStack(job) ? link('stacks', 'Stacks') : link('jobs', 'Jobs');
}

/** @param {any} alloc */
export function isActive(alloc) {
  return ['pending', 'running'].includes(alloc.ClientStatus);
}

/** @param {any} deployment */
export function isInProgress(deployment) {
  return ['running', 'paused'].includes(deployment?.Status);
}

/**
 * Returns the regions of a multiregion job, or none.
 * @param {{Multiregion?: {Regions: {Name: string}[]}}} job
 */
export function regionsOf(job) {
  return job.Multiregion?.Regions?.map(({Name}) => Name) ?? [];
}

/** @param {any[]} rows */
export function newestFirst(rows) {
  return [...rows].sort((a, b) => b.CreateIndex - a.CreateIndex);
}

/**
 * Returns the image or the command of a task.
 * @param {any} task
 */
export function programOf(task) {
  return task.Config?.image ?? task.Config?.command ?? task.Driver;
}

// The dialog that jumps to a page, job, node or allocation by name.

import {read} from '../core/api.js';
import {showModal} from '../core/dialog.js';
import {h, show} from '../core/dom.js';
import {plain} from '../core/format.js';
import {matches} from '../core/list.js';
import {jobPath} from '../core/location.js';
import {link, quiet} from '../core/widgets.js';

import {isStack, qualified, withReplicaName} from './job_model.js';

const RESULTS_SHOWN = 10;

/** @typedef {{path: string, name: string, kind: string}} Target */

/** @return {Promise<Target[]>} */
async function readTargets() {
  const query = {namespace: '*', task_states: false};
  /** @type {any[][]} */
  const [jobs, nodes, allocations] = await Promise.all([
    read('jobs', {...query, meta: true}), read('nodes', {resources: true}),
    read('allocations', query)
  ].map((list) => list.catch(() => [])));
  const byPath =
      new Map(jobs.map((job) => [jobPath(job.ID, job.Namespace), job]));
  const named = allocations.map(
      (one) => withReplicaName(
          one, byPath.get(jobPath(one.JobID, one.Namespace)) ?? {}));
  return [
    ...jobs.map((job) => ({
                  path: jobPath(job.ID, job.Namespace),
                  name: qualified(job.ID, job.Namespace),
                  kind: isStack(job) ? 'stack' : 'job'
                })),
    ...nodes.map(
        ({ID, Name}) => ({path: `clients/${ID}`, name: Name, kind: 'node'})),
    ...named.map(({ID, Name, ClientStatus}) => ({
                   path: `allocations/${ID}`,
                   name: `${Name} ${ID.slice(0, 8)}`,
                   kind: `${ClientStatus} allocation`
                 })),
  ];
}

/** @param {Target[]} pages */
export function openSearch(pages) {
  let targets = pages;
  const results = h('div', {class: 'results'});
  const draw = () => {
    const typed = input.value.trim();
    const found = targets.filter(
        ({name, path}) => matches(name, typed) || path.includes(`/${typed}`));
    if (typed) found.sort((a, b) => a.name.length - b.name.length);
    show(
        results, found.length === 0 && quiet('Nothing matches.'),
        found.slice(0, RESULTS_SHOWN).map(({path, name, kind}) => link(path, [
                                            plain(name), h('small', {}, kind)
                                          ])));
  };
  const input = h('input', {
    'placeholder': 'Job, node, allocation or page',
    'aria-label': 'Search',
    'autocapitalize': 'none',
    'oninput': draw
  });
  const loaded = readTargets().then((more) => {
    targets = [...pages, ...more];
    draw();
  });
  const onkeydown = (/** @type {any} */ event) => {
    if (!['ArrowDown', 'ArrowUp'].includes(event.key)) return;
    event.preventDefault();
    const stops = [input, ...results.querySelectorAll('a')];
    stops[stops.indexOf(event.target) + (event.key === 'ArrowUp' ? -1 : 1)]
        ?.focus();
  };
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    loaded.then(
        () => results.isConnected && results.querySelector('a')?.click());
  };
  const onclick = (/** @type {any} */ {target}) => target.close?.();
  draw();
  showModal(
      h('dialog', {'aria-label': 'Search', onkeydown, onclick},
        h('form', {onsubmit}, input, results)));
}

// Shows which allocations share a node, and how much memory each reserves.

import {read} from '../core/api.js';
import {h} from '../core/dom.js';
import {plain, size} from '../core/format.js';
import {live} from '../core/live.js';
import {href} from '../core/location.js';
import {badge, card, facts, heading, link, quiet, toneOf} from '../core/widgets.js';

import {stateOf, withVerdicts} from './allocation_list.js';
import {nodeState, readNodes, reservations} from './nodes.js';

/** @param {any} alloc */
function allocationBlock(alloc) {
  const memory = Object.values(alloc.AllocatedResources?.Tasks ?? {})
                     .reduce((sum, task) => sum + task.Memory.MemoryMB, 0);
  const state = stateOf(alloc);
  const path = href(`allocations/${alloc.ID}`);
  const block = h(
      'a',
      {'href': path, 'data-key': path, 'class': alloc.replica && toneOf(state)},
      plain(alloc.Name), h('small', {}, `${state}, ${size(memory * 2 ** 20)}`));
  block.style.flexGrow = `${memory}`;
  return block;
}

/** @param {[any[], {jobs: any[]}]} data */
function topologyView([nodes, {jobs}]) {
  if (nodes.length === 0) return quiet('There are no nodes.');
  const replicas = jobs.flatMap((job) => job.replicas ?? []);
  return nodes.map((node) => {
    const [cpu, memory] = reservations(node);
    const report = {replicas: replicas.filter((one) => one.node === node.Name)};
    return card(
        [link(`clients/${node.ID}`, node.Name), badge(nodeState(node))], facts({
          'Datacenter': node.Datacenter,
          'Reserved CPU': cpu,
          'Reserved memory': memory
        }),
        h('div', {class: 'blocks'},
          withVerdicts(node.active, report).map(allocationBlock)));
  });
}

/** @type {import('../router.js').Page} */
export function topologyPage(root, place, signal) {
  root.append(heading('Topology'));
  const query = {namespace: '*', replicas: true};
  return live(
      root, signal,
      () => Promise.all([readNodes(), read('jobs/health', query)]),
      topologyView);
}

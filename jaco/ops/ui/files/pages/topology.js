// Shows which allocations share a node, and how much memory each reserves.

import {optional, read} from '../core/api.js';
import {h} from '../core/dom.js';
import {plain, size} from '../core/format.js';
import {live} from '../core/live.js';
import {href} from '../core/location.js';
import {badge, card, facts, heading, link, quiet, toneOf} from '../core/widgets.js';

import {stateOf, withVerdicts} from './allocation_list.js';
import {isActive} from './job_model.js';
import {nodeState, readNodes, reservations} from './nodes.js';

const BLOCKS_MAX = 2000;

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

/** Returns the nodes with their `active` allocations, or null if too many. */
async function readTopology() {
  const nodes = await readNodes();
  const blocks = nodes.reduce((sum, node) => sum + 1 + node.Allocated.Count, 0);
  if (blocks > BLOCKS_MAX) return null;
  /** @type {[any[]|null, {jobs: any[]}]} */
  const [allocations, {jobs}] = await Promise.all([
    optional(read(
        'allocations', {namespace: '*', resources: true, task_states: false})),
    read('jobs/health', {namespace: '*', replicas: true}),
  ]);
  const replicas = jobs.flatMap((job) => job.replicas ?? []);
  const active = withVerdicts(allocations?.filter(isActive) ?? [], {replicas});
  const byId = new Map(nodes.map((node) => [node.ID, {...node, active: []}]));
  for (const one of active) byId.get(one.NodeID)?.active.push(one);
  return [...byId.values()];
}

/** @param {any[]|null} nodes */
function topologyView(nodes) {
  if (!nodes) {
    return h(
        'p', {},
        `This page shows at most ${BLOCKS_MAX} nodes and allocations. `,
        link('clients', 'See the list of nodes.'));
  }
  if (nodes.length === 0) return quiet('There are no nodes.');
  return nodes.map((node) => {
    const [cpu, memory] = reservations(node);
    return card(
        [link(`clients/${node.ID}`, node.Name), badge(nodeState(node))], facts({
          'Datacenter': node.Datacenter,
          'Reserved CPU': cpu,
          'Reserved memory': memory
        }),
        h('div', {class: 'blocks'}, node.active.map(allocationBlock)));
  });
}

/** @type {import('../router.js').Page} */
export function topologyPage(root, place, signal) {
  root.append(heading('Topology'));
  return live(root, signal, readTopology, topologyView);
}

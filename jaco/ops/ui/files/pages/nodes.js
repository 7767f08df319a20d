// The list of nodes, and the page of a node.

import {ApiError, optional, read, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {age, counted, moment, plain, size, withCode} from '../core/format.js';
import {compareText, listCard} from '../core/list.js';
import {live, shared} from '../core/live.js';
import {can} from '../core/session.js';
import {badge, button, card, checkbox, crumbs, facts, field, gauge, heading, link, notice, picker, table, tabs, textInput, toolbar} from '../core/widgets.js';
import {mountNodeUsage} from '../tools/charts.js';

import {allocationList, withVerdicts} from './allocation_list.js';
import {problemList} from './health.js';

const NODE_COLUMNS = [
  'Name', 'Status', 'Datacenter', 'Allocations', 'Reserved CPU',
  'Reserved memory'
];
// In seconds.
const DEADLINES = [
  ['3600', 'After 1 hour'], ['600', 'After 10 minutes'], ['-1', 'At once'],
  ['0', 'Never']
];

/** @param {any} node */
export function nodeState(node) {
  if (node.Status !== 'ready') return node.Status;
  if (node.Drain) return 'draining';
  return node.SchedulingEligibility === 'eligible' ? 'ready' : 'ineligible';
}

/**
 * Returns the nodes whose ID has `prefix`, each with its `Allocated` totals.
 */
export async function readNodes(prefix = '') {
  /** @type {any[]} */
  const nodes = await read('nodes', {prefix, resources: true, allocated: true});
  return nodes.sort((a, b) => compareText(a.Name, b.Name));
}

/** @param {{Allocated: any, Resources: any}} node */
export function reservations({Allocated, Resources: {CPU, MemoryMB}}) {
  const {CPU: cpu, MemoryMB: memory} = Allocated;
  return [
    gauge(cpu, CPU, `${cpu} of ${CPU} MHz`),
    gauge(
        memory, MemoryMB,
        `${size(memory * 2 ** 20)} of ${size(MemoryMB * 2 ** 20)}`),
  ];
}

/** @param {any} node */
function nodeRow(node) {
  return [
    [link(`clients/${node.ID}`, node.Name), h('small', {}, node.Address)],
    badge(nodeState(node)), node.Datacenter, node.Allocated.Count,
    ...reservations(node)
  ];
}

/** @type {import('../router.js').Page} */
export function nodesPage(root, place, signal) {
  root.append(heading('Nodes'));
  /** @type {Omit<import('../core/list.js').List, 'items'>} */
  const list = {
    noun: 'nodes',
    text: (node) => `${node.Name} ${node.ID} ${node.Address}`,
    filters: {
      status: nodeState,
      datacenter: (node) => node.Datacenter,
      pool: (node) => node.NodePool,
      class: (node) => node.NodeClass,
      version: (node) => node.Version,
    },
    sorts: {
      'Name': (node) => node.Name,
      'Status': nodeState,
      'Allocations': (node) => node.Allocated.Count,
      'Reserved CPU': (node) => node.Allocated.CPU,
      'Reserved memory': (node) => node.Allocated.MemoryMB,
    },
    columns: NODE_COLUMNS,
    row: nodeRow,
  };
  return live(
      root, signal, readNodes,
      (items, redraw) => listCard({...list, items}, redraw));
}

/** @param {any} node */
async function drain(node) {
  /** @type {{DataWarnings: string[]?, Dependents: any[]?}} */
  const {DataWarnings, Dependents} = await read(`node/${node.ID}/drain/plan`);
  const warnings = DataWarnings ?? [];
  const held = Dependents?.map(({Text}) => Text).join(', ');
  if (held) warnings.push(`The node holds ${held}.`);
  return confirmAction({
    title: `Drain ${node.Name}?`,
    body: [
      `This stops ${counted(node.Allocated.Count, 'allocation')} here. ` +
          'Replacements start on other nodes, if those have capacity.',
      warnings.map((text) => notice('warn', withCode(text))),
      field(
          'Stop allocations that have not moved',
          picker('deadline', DEADLINES, '')),
      checkbox('keep', 'Keep system jobs running'),
      checkbox('volumes', 'Move volumes to other nodes'),
    ],
    verb: 'Drain',
    danger: true,
    run: async (form) => {
      const DrainSpec = {
        Deadline: Number(form.get('deadline')) * 1e9,
        IgnoreSystemJobs: form.has('keep'),
        MoveVolumes: form.has('volumes') || undefined,
      };
      await send('PUT', `node/${node.ID}/drain`, {DrainSpec});
      return `Draining ${node.Name}.`;
    },
  });
}

/** @param {any} node */
function nodeButtons(node) {
  const eligible = node.SchedulingEligibility === 'eligible';
  const Eligibility = eligible ? 'ineligible' : 'eligible';
  const verb = node.Drain ? 'Stop the drain' : `Mark ${Eligibility}`;
  const action = {
    title: `${verb}: ${node.Name}`,
    body: eligible ? 'The node keeps its allocations, but gets no new ones.' :
                     'The node can get new allocations again.',
    verb,
    run: () => node.Drain ?
        send('PUT', `node/${node.ID}/drain`, {MarkEligible: true}) :
        send('PUT', `node/${node.ID}/eligibility`, {Eligibility}),
  };
  return [
    button(verb, () => confirmAction(action)),
    !node.Drain && button('Drain', () => drain(node), {class: 'danger'})
  ];
}

/** @param {any} node */
function summaryView(node) {
  const [cpu, memory] = reservations(node);
  const deadline = node.DrainStrategy?.ForceDeadline;
  return [
    problemList(node.problems),
    node.Drain &&
        notice(
            'warn',
            `Draining, with ${
                counted(node.Allocated.Count, 'allocation')} left. `,
            deadline && ['The deadline is ', age(deadline), '.']),
    card(
        '', facts({
          'ID': h('span', {class: 'mono', title: node.ID}, node.ID.slice(0, 8)),
          'Address': node.NodeResources.Networks[0].IP,
          'Datacenter': node.Datacenter,
          'Pool': node.NodePool,
          'Class': node.NodeClass,
          'Mesh subnet': node.Mesh?.Subnet,
          'Reserved CPU': cpu,
          'Reserved memory': memory,
        })),
  ];
}

/** @param {any} node */
function setMeta(node) {
  return confirmAction({
    title: `Set meta of ${node.Name}`,
    body: [
      textInput('Name', 'name', {required: true}),
      textInput('Value (leave it empty to unset the name)', 'value'),
    ],
    verb: 'Set',
    run: (form) => {
      const Meta = {[`${form.get('name')}`]: form.get('value') || null};
      return send('PUT', 'client/metadata', {Meta}, {'node_id': node.ID});
    },
  });
}

/** @param {any} node */
function detailsView(node) {
  const drivers =
      Object.entries(node.Drivers)
          .map(
              ([name, one]) =>
                  [name, badge(one.Healthy ? 'healthy' : 'unavailable'),
                   !one.Healthy && one.HealthDescription]);
  const volumes =
      Object.entries(node.HostVolumes)
          .map(([
                 name, one
               ]) => [name, one.Path, one.ReadOnly ? 'read-only' : 'writable']);
  return [
    card('Drivers', table(['Driver', 'Status', 'Reason'], drivers)),
    volumes.length > 0 &&
        card('Volumes', table(['Name', 'Path', 'Access'], volumes)),
    card(
        [
          'Meta',
          can('node:write') && toolbar(button('Set', () => setMeta(node)))
        ],
        table(['Name', 'Value'], Object.entries(node.Meta ?? {}))),
    card(
        'Attributes',
        table(['Name', 'Value'], Object.entries(node.Attributes ?? {}))),
  ];
}

/** @param {any} node */
function eventsView(node) {
  const rows = [...node.Events].reverse().map(
      (one) => [moment(one.Timestamp), one.Subsystem, one.Message]);
  return card('', table(['Time', 'Subsystem', 'Message'], rows));
}

/** @param {string} id */
async function readNode(id) {
  /** @type {[any, any[], {problems: any[]}|null, {jobs: any[]}, any[]]} */
  const [node, allocations, overview, health, [stub]] = await Promise.all([
    read(`node/${id}`),
    read(`node/${id}/allocations`, {namespace: '*'}),
    optional(read('cluster/overview')),
    read('jobs/health', {namespace: '*', node_id: id, replicas: true}),
    readNodes(id),
  ]);
  const problems = overview?.problems ?? [];
  const replicas = health.jobs.flatMap((one) => one.replicas ?? []);
  for (const one of allocations) one.JobVersion = one.Job.Version;
  return {
    ...node,
    allocations: withVerdicts(allocations, {replicas}),
    Allocated: stub?.Allocated,
    problems: problems.filter((one) => one.link === `/ui/clients/${id}`),
  };
}

/** @type {import('../router.js').Page} */
export async function nodePage(root, {id, tab}, signal) {
  /** @type {any[]} */
  const nodes = await read('nodes', {resources: true});
  const found = nodes.filter(({ID, Name}) => Name === id || ID.startsWith(id));
  if (found.length !== 1) {
    throw new ApiError(404, `${found.length} nodes match ${id}`);
  }
  const [{ID}] = found;
  const view = tab === 'details' ? detailsView :
      tab === 'events'           ? eventsView :
                                   summaryView;
  const load = shared(() => readNode(ID));
  live(
      root, signal, load,
      (node) =>
          [crumbs(link('clients', 'Nodes')),
           heading(
               [plain(node.Name), badge(nodeState(node))],
               can('node:write') && nodeButtons(node)),
           tabs(
               `clients/${ID}`, {
                 '': 'Overview',
                 'events': 'Events',
                 'details': 'Drivers and attributes'
               },
               tab),
           view(node),
  ]);
  if (view !== summaryView) return;
  const charts = root.appendChild(h('div', {class: 'stack'}));
  live(
      root, signal, load,
      (node, redraw) => listCard(
          allocationList(node.allocations, null), redraw, 'Allocations'));
  await mountNodeUsage(charts, {node: await load()}, signal);
}

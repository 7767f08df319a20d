// The measured CPU and memory usage in the rows of allocations. Each figure
// comes from an agent, so the table does not wait for them.

import {read} from '../core/api.js';
import {h, show} from '../core/dom.js';
import {size} from '../core/format.js';
import {isPermanent} from '../core/live.js';
import {can} from '../core/session.js';
import {gauge} from '../core/widgets.js';

// Agents take a sample at this interval.
const MAX_AGE_MS = 10e3;
const NODE_RETRY_MS = 60e3;

/** @type {Map<string, {alloc: any, usage: any, due: number}>} By ID. */
const rows = new Map();
/** @type {Map<string, number>} When to ask a node again that has failed. */
const retries = new Map();
let reading = false;

/** @param {{alloc: any, usage: any}} row */
function gauges({alloc, usage}) {
  if (!usage) return '–';
  const tasks = Object.values(alloc.AllocatedResources.Tasks);
  const cpu = tasks.reduce((sum, task) => sum + task.Cpu.CpuShares, 0);
  const memory =
      tasks.reduce((sum, task) => sum + task.Memory.MemoryMB * 2 ** 20, 0);
  const ticks = usage.CpuStats.TotalTicks;
  const bytes = usage.MemoryStats.Usage;
  return [
    gauge(ticks, cpu, `${ticks} MHz`),
    gauge(bytes, memory, size(bytes), bytes > 0.9 * memory ? 'warn' : 'info'),
  ];
}

/** @param {any} alloc */
async function readUsage({ID, NodeID, Namespace: namespace}) {
  if (performance.now() < (retries.get(NodeID) ?? 0)) return null;
  try {
    const stats = await read(`client/allocation/${ID}/stats`, {namespace});
    return stats.ResourceUsage;
  } catch (error) {
    if (isPermanent(error)) return null;
    retries.set(NodeID, performance.now() + NODE_RETRY_MS);
    return null;
  }
}

/** Reads one row at a time, since a browser has only six connections. */
async function updateRows() {
  if (reading) return;
  reading = true;
  for (const [id, row] of rows) {
    const cell = document.getElementById(`usage-${id}`);
    if (!cell) rows.delete(id);
    if (!cell || performance.now() < row.due) continue;
    row.usage = await readUsage(row.alloc);
    row.due = performance.now() + MAX_AGE_MS;
    show(cell, gauges(row));
  }
  reading = false;
}

/** @param {any} alloc */
export function usageCell(alloc) {
  const {ID, Namespace, JobID, ClientStatus} = alloc;
  if (ClientStatus !== 'running') return null;
  if (!can('read-usage', Namespace, JobID)) return null;
  const row = rows.get(ID) ?? {alloc, usage: null, due: 0};
  rows.set(ID, row);
  setTimeout(updateRows);
  return h('div', {class: 'usage', id: `usage-${ID}`}, gauges(row));
}

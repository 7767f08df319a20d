// Charts of the measured usage of an allocation or a node. dygraphs treats its
// labels as HTML, so it only gets numbers, and the legends are drawn here.

import {get, poll} from '../core/api.js';
import {h, loadVendor} from '../core/dom.js';
import {size} from '../core/format.js';
import {card, picker} from '../core/widgets.js';

import {attempt, grouped} from './controls.js';

const REFRESH_MS = 10000;
const MIB = 1 << 20;
// The time axis spans at least this many samples.
const SAMPLES_MIN = 18;

/** @typedef {Record<string, number>} Limits By metric. */

/** @type {Record<string, {colour: string, format: (n: number) => string}>} */
const METRICS = {
  CPU: {colour: '#6474f0', format: (mhz) => `${grouped(mhz)} MHz`},
  Memory: {colour: '#1fa37a', format: size},
  Disk: {colour: '#c9821c', format: size},
};

/**
 * Returns pairs of time and value, with NaN to break the line at gaps.
 * @param {Record<string, number[]>|undefined} series
 * @param {string} metric
 * @param {number} interval
 */
function pointsOf(series, metric, interval) {
  if (!series?.[metric]) return [];
  const times = series.Times;
  // Disk usage is 0 until its first measurement.
  const values = series[metric].map((n) => metric === 'Disk' ? n || NaN : n);
  /** @type {[Date, number][]} */
  const points = [];
  times.forEach((time, i) => {
    if (time - times[i - 1] > 2 * interval) {
      points.push([new Date(1000 * (time - interval)), NaN]);
    }
    points.push([new Date(1000 * time), values[i]]);
  });
  return points;
}

class Chart {
  /** @param {string} metric */
  constructor(metric) {
    this.metric = metric;
    this.format = METRICS[metric].format;
    /** @type {[Date, number][]} */
    this.points = [];
    this.limit = 0;
    this.selected = -1;
    /** @type {any} */
    this.graph = null;
    this.value = h('b', {});
    this.detail = h('small', {});
    this.plot = h('div', {'class': 'chart-plot', 'aria-hidden': true});
    this.element =
        h('figure', {
          class: 'chart',
          tabindex: 0,
          onkeydown: (event) => this.onKey(event),
          onblur: () => this.select(-1),
        },
          h('figcaption', {}, h('span', {}, metric), this.value, this.detail),
          h('div', {class: 'chart-box'}, this.plot));
  }

  options() {
    const axisLabelFormatter = (/** @type {number} */ value) =>
        this.format(value).replace('.0 ', ' ');
    return {
      labels: ['Time', 'Value'],
      colors: [METRICS[this.metric].colour],
      fillGraph: true,
      strokeWidth: 2,
      pointSize: 3,
      xAxisHeight: 22,
      axisLineColor: '#8885',
      gridLineColor: '#888a',
      axisLabelFontSize: 11,
      labelsKMG2: this.metric !== 'CPU',
      // Without zooming and panning, a swipe scrolls the page.
      interactionModel: {},
      axes: {
        x: {drawGrid: false, pixelsPerLabel: 80},
        y: {axisLabelFormatter, axisLabelWidth: 70, pixelsPerLabel: 28},
      },
      highlightCallback: (/** @type {any[]} */...all) => this.describe(all[3]),
      unhighlightCallback: () => this.describe(-1),
      underlayCallback: this.drawLimit.bind(this),
    };
  }

  /**
   * @param {CanvasRenderingContext2D} context
   * @param {{x: number, w: number}} area
   * @param {any} graph
   */
  drawLimit(context, area, graph) {
    if (!this.limit) return;
    context.fillStyle = '#e5484d';
    for (let x = area.x; x < area.x + area.w; x += 8) {
      context.fillRect(x, Math.round(graph.toDomYCoord(this.limit)), 5, 1);
    }
  }

  peak() {
    return Math.max(0, ...this.points.map(([, value]) => value || 0));
  }

  /**
   * @param {[Date, number][]} points
   * @param {number} interval In seconds.
   * @param {number} limit 0 if there is none.
   */
  update(points, interval, limit) {
    this.points = points;
    this.limit = limit;
    this.element.hidden = points.length === 0;
    if (points.length === 0) return;
    const end = points[points.length - 1][0].getTime();
    const start =
        Math.min(points[0][0].getTime(), end - 1000 * interval * SAMPLES_MIN);
    // A limit far above the usage would flatten the line.
    const peak = this.peak();
    const top = Math.max(peak, limit < 5 * peak ? limit : 0, 8);
    const ranges = {
      dateWindow: [start, end + (end - start) / 50],
      valueRange: [0, 1.15 * top],
    };
    if (this.graph) {
      this.graph.updateOptions({file: points, ...ranges});
    } else {
      const {Dygraph} = /** @type {any} */ (window);
      // The legend plugin needs inline styles, which the security policy bans.
      Dygraph.PLUGINS = [Dygraph.Plugins.Axes, Dygraph.Plugins.Grid];
      this.graph =
          new Dygraph(this.plot, points, {...this.options(), ...ranges});
    }
    this.select(this.selected < points.length ? this.selected : -1);
  }

  /** @param {number} index The sample to describe, or -1 for the latest. */
  describe(index) {
    this.selected = index;
    const point = this.points[index] ?? this.points[this.points.length - 1];
    if (!point) return;
    const [time, value] = point;
    const share = this.limit > 0 && !isNaN(value) ?
        `${Math.round(100 * value / this.limit)} % of ${
            this.format(this.limit)} ` :
        '';
    const peak =
        index < 0 && !isNaN(value) ? `, peak ${this.format(this.peak())}` : '';
    this.value.textContent = isNaN(value) ? 'No sample' : this.format(value);
    this.detail.textContent =
        `${share}at ${time.toLocaleTimeString('sv')}${peak}`;
  }

  /** @param {number} index */
  select(index) {
    this.graph?.setSelection(index < 0 ? false : index);
    this.describe(index);
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const step = {ArrowLeft: -1, ArrowRight: 1}[event.key];
    if (!step || event.altKey) return;
    event.preventDefault();
    const last = this.points.length - 1;
    const index = (this.selected < 0 ? last : this.selected) + step;
    this.select(Math.max(0, Math.min(index, last)));
  }

  destroy() {
    this.graph?.destroy();
    this.graph = null;
  }
}

/**
 * @param {HTMLElement} root
 * @param {(range: string) => Promise<any>} fetchHistory
 * @param {Map<string, Limits>} limits By task; the empty name is the total.
 * @param {AbortSignal} signal
 */
async function mountUsage(root, fetchHistory, limits, signal) {
  await Promise.all(['dygraph.min.js', 'dygraph.min.css'].map(loadVendor));
  if (signal.aborted) return;
  const charts = Object.keys(METRICS).map((metric) => new Chart(metric));
  const problem = h('div', {});
  const note = h('span', {class: 'quiet'});
  const grid =
      h('div', {class: 'charts', hidden: true},
        charts.map(({element}) => element));
  const load = () => attempt(problem, 'read the usage', async () => {
    const requested = range.value;
    const history = await fetchHistory(requested);
    if (signal.aborted || requested !== range.value) return;
    const series = task.value ? history.Tasks[task.value] : history;
    grid.hidden = !series?.Times.length;
    note.textContent =
        grid.hidden ? 'There are no samples in this period.' : '';
    for (const chart of charts) {
      chart.update(
          pointsOf(series, chart.metric, history.Interval), history.Interval,
          limits.get(task.value)?.[chart.metric] || 0);
    }
  });
  const range = picker(
      'Period', [['hour', 'Last hour'], ['day', 'Last day']], 'hour', load);
  const task = picker(
      'Task in the charts',
      [...limits.keys()].map((name) => [name, name || 'All tasks']), '', load);
  task.hidden = limits.size <= 2;
  root.append(
      h('div', {class: 'tool'},
        card(
            '',
            h('div', {class: 'toolbar tool-pager'}, h('h2', {}, 'Usage'), note,
              task, range),
            problem, grid)));
  const resizes =
      new ResizeObserver(() => charts.forEach(({graph}) => graph?.resize()));
  charts.forEach(({element}) => resizes.observe(element));
  signal.addEventListener('abort', () => {
    resizes.disconnect();
    charts.forEach((chart) => chart.destroy());
  });
  poll(load, REFRESH_MS, signal);
}

/**
 * @param {any} resources A node's or a task's resources.
 * @return {Limits}
 */
function limitsOf({Cpu, Memory} = {}) {
  return {
    CPU: Cpu?.CpuShares ?? 0,
    Memory: MIB * Math.max(Memory?.MemoryMB ?? 0, Memory?.MemoryMaxMB ?? 0),
  };
}

/**
 * @param {HTMLElement} root
 * @param {{alloc: any}} props
 * @param {AbortSignal} signal
 */
export function mountAllocUsage(root, {alloc}, signal) {
  const {Tasks, Shared} = alloc.AllocatedResources ?? {};
  /** @type {Limits} */
  const total = {CPU: 0, Memory: 0, Disk: MIB * (Shared?.DiskMB ?? 0)};
  const limits = new Map([['', total]]);
  for (const [name, resources] of Object.entries(Tasks ?? {})) {
    const own = limitsOf(resources);
    limits.set(name, own);
    total.CPU += own.CPU;
    total.Memory += own.Memory;
  }
  const path = `client/allocation/${alloc.ID}/stats/history`;
  return mountUsage(
      root, (range) => get(path, {namespace: alloc.Namespace, range}), limits,
      signal);
}

/**
 * @param {HTMLElement} root
 * @param {{node: any}} props
 * @param {AbortSignal} signal
 */
export function mountNodeUsage(root, {node}, signal) {
  const limits = limitsOf(node.NodeResources);
  const fetchHistory = async (/** @type {string} */ range) => {
    // The samples cover the whole machine, not only what it offers to jobs.
    if (!('Disk' in limits)) {
      const stats = await get('client/stats', {node_id: node.ID});
      Object.assign(
          limits, {Memory: stats.Memory.Total, Disk: stats.AllocDirStats.Size});
    }
    return get('client/stats/history', {node_id: node.ID, range});
  };
  return mountUsage(root, fetchHistory, new Map([['', limits]]), signal);
}

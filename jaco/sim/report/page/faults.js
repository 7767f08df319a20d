// Converts faults to time spans, with the links that they cut.

/**
 * Parses a text such as "cuts 1>2 2>1" into [from, to] pairs of nodes.
 * @param {string} text @returns {[number, number][]}
 */
function readCuts(text) {
  return [...text.matchAll(/(\d+)>(\d+)/g)].map(
      (link) => /** @type {[number, number]} */ ([+link[1], +link[2]]));
}

/**
 * Returns the groups of nodes that can reach each other, even indirectly.
 * @param {number} nodes @param {[number, number][]} cuts
 * @returns {number[][]}
 */
function groupsOf(nodes, cuts) {
  const cut = new Set(cuts.map(([from, to]) => from * 16 + to));
  const all = Array.from({length: nodes}, (_, i) => i + 1);
  /** @type {number[][]} */
  const groups = [];
  const seen = new Set();
  for (const first of all) {
    if (seen.has(first)) continue;
    seen.add(first);
    const group = [first];
    for (const member of group) {
      for (const other of all) {
        if (seen.has(other) || cut.has(member * 16 + other)) continue;
        seen.add(other);
        group.push(other);
      }
    }
    groups.push(group.sort((a, b) => a - b));
  }
  return groups;
}

const LINK_FAULTS = ['clog', 'slow-link', 'narrow', 'reset'];

/** Descriptions of the faults whose names are not self-explanatory. */
const FAULT_WORDS = new Map([
  ['one-way-cut', 'cut one way'],
  ['bridge', 'two halves and a bridge'],
  ['chain', 'only neighbours connected'],
  ['isolate', 'isolated'],
  ['clog', 'link clogged'],
  ['slow-link', 'slow link'],
  ['narrow', 'narrow link'],
  ['reset', 'connection reset'],
  ['swizzle', 'links clog in turn'],
  ['crash-in-job', 'crash in a disk job'],
  ['disk-stall', 'disk stalls'],
  ['disk-full', 'one write fails with disk full'],
  ['no-room', 'disk full'],
  ['tight-disk', 'disk nearly full'],
  ['wall-jump', 'wall clock jumps'],
  ['unreadable', 'unreadable sectors'],
  ['reconfigure', 'membership change'],
  ['transfer', 'leadership transfer'],
  ['leave', 'a node leaves'],
  ['wipe', 'disk lost'],
  ['readdress', 'new address'],
  ['long-off', 'off for a year'],
]);

/** @param {FaultSpan} fault @param {number} nodes @returns {string} */
function faultLabel(fault, nodes) {
  const name = FAULT_WORDS.get(fault.name) ?? fault.name.replace(/-/g, ' ');
  if (fault.cuts.length > 0) {
    const groups = groupsOf(nodes, fault.cuts);
    if (groups.length < 2 && fault.name === 'bridge') {
      const others = fault.cuts.filter(([from]) => from === fault.node);
      return `${name}: n${fault.node} cut from ${
          others.map(([, to]) => to).join(' ')}`;
    }
    if (groups.length < 2) return name;
    return `${name}: ${groups.map((group) => group.join(' ')).join(' | ')}`;
  }
  if (LINK_FAULTS.includes(fault.name)) {
    return `${name} n${fault.node}\u2013n${fault.peer}`;
  }
  return fault.name === 'reconfigure' ? name : `${name} n${fault.node}`;
}

/** Pairs the end of each fault with its start. */
class FaultReader {
  /** @param {RunData} data */
  constructor(data) {
    this.data = data;
    /** @type {FaultSpan[]} */
    this.faults = [];
    /** @type {FaultSpan[]} */
    this.open = [];
  }

  /** @param {Line} line */
  strike(line) {
    const fault = {
      name: this.data.faults[line.amount] ?? line.text,
      node: line.node,
      peer: line.peer,
      from: line.at,
      until: line.at,
      due: line.at,
      line: line.index,
      cuts: [],
      label: '',
    };
    this.faults.push(fault);
    this.open.push(fault);
  }

  /** @param {Line} line */
  undo(line) {
    const name = this.data.faults[line.amount];
    const swizzle = name === 'swizzle';
    /** @param {FaultSpan} fault */
    const matches = (fault) =>
        fault.name === name && (swizzle || fault.node === line.peer);
    // Times are rounded to microseconds.
    let place = this.open.findIndex(
        (fault) => matches(fault) && Math.abs(fault.due - line.at) <= 1);
    if (place < 0) place = this.open.findIndex(matches);
    if (place < 0) return;
    this.open[place].until = line.at;
    // A "swizzle" fault blocks several links and releases them one at a time,
    // so it stays open.
    if (!swizzle) this.open.splice(place, 1);
  }
}

/** Faults that last until they are undone. */
const LASTING = [
  'partition',
  'one-way-cut',
  'isolate',
  'bridge',
  'chain',
  'clog',
  'slow-link',
  'narrow',
  'pause',
  'no-room',
  'tight-disk',
  'readdress',
];

/** @param {RunData} data @param {Line[]} lines @param {number} end */
function readFaults(data, lines, end) {
  const reader = new FaultReader(data);
  let calm = end;
  for (const line of lines) {
    if (line.kind === 'strike') reader.strike(line);
    if (line.kind === 'undo') reader.undo(line);
    if (line.kind === 'phase' && line.text === 'liveness') calm = line.at;
    const last = reader.faults[reader.faults.length - 1];
    if (line.kind === 'log' && line.node === 0 && last !== undefined &&
        line.text.startsWith('cuts')) {
      last.cuts = readCuts(line.text);
    }
    const length = /^lasts (\d+) us$/.exec(line.text)?.[1];
    if (line.node === 0 && last !== undefined && length !== undefined) {
      last.due = last.from + Number(length);
    }
  }
  for (const fault of reader.open) {
    if (LASTING.includes(fault.name)) fault.until = Math.max(calm, fault.from);
  }
  for (const fault of reader.faults) {
    fault.label = faultLabel(fault, data.nodes);
  }
  return reader.faults;
}

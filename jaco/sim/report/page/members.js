// Draws each node's view of the cluster configuration as a band in its lane.

/**
 * A period in which a node has one configuration. `place` numbers the
 * configurations in order of appearance, so nodes with the same configuration
 * get the same colour.
 * @typedef {{
 *   node: number, from: number, until: number, members: string, place: number,
 * }} MemberSpan
 */

const MEMBER_COLOURS =
    /** @type {const} */ (['members-0', 'members-1', 'members-2']);

/** Tracks the configuration of each node. */
class MemberReader {
  /** @param {number} nodes @param {number} end */
  constructor(nodes, end) {
    this.end = end;
    /** @type {MemberSpan[][]} */
    this.spans = Array.from({length: nodes + 1}, () => []);
    /** @type {Map<number, MemberSpan>} */
    this.open = new Map();
    /** @type {Map<string, number>} */
    this.places = new Map();
  }

  /**
   * Records the configuration that the line's node has after `line`.
   * @param {Line} line
   */
  take({node, at, standing}) {
    const members = standing?.members ?? '';
    const before = this.open.get(node);
    if (before?.members === members) return;
    if (before !== undefined) before.until = at;
    this.open.delete(node);
    if (members === '') return;
    const place = this.places.get(members) ?? this.places.size;
    this.places.set(members, place);
    const span = {node, from: at, until: this.end, members, place};
    this.open.set(node, span);
    this.spans[node].push(span);
  }
}

/**
 * Returns the configuration periods of each node, indexed by node number.
 * @param {Line[]} lines @param {number} nodes @param {number} end
 * @returns {MemberSpan[][]}
 */
function readMembers(lines, nodes, end) {
  const reader = new MemberReader(nodes, end);
  for (const line of lines) {
    // A node that is down or starting has no configuration.
    if (line.node >= 1 && line.node <= nodes && roleAfter(line) !== null) {
      reader.take(line);
    }
  }
  return reader.spans;
}

/**
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {number} node
 */
function drawMembers(brush, run, layout, node) {
  const lane = layout.lanes[node];
  const height = lane.log - lane.members;
  const spans = run.members[node];
  const first = placeOf(spans, (span) => span.until, layout.from);
  for (const {from, until, members, place} of spans.slice(first)) {
    if (from > layout.until) break;
    const x = Math.max(xOf(layout, from), layout.left);
    const width = Math.min(xOf(layout, until), layout.right) - x;
    if (width <= 0) continue;
    const colour = MEMBER_COLOURS[place % MEMBER_COLOURS.length];
    brush.box(colour, x, lane.members, width, height);
    // Hatch a joint configuration.
    if (members.includes(' from ')) {
      brush.hatch('dim', x, lane.members, width, height);
    }
    if (width > 3) brush.box('paper', x + width - 1, lane.members, 1, height);
    if (height < 10) continue;
    writeFitting(
        brush, 'members-ink', [`members ${members}`, members], x + 6,
        lane.members + height / 2, width - 10);
  }
}

// Draws faults and client calls as rows of labelled boxes above the nodes.

/**
 * @typedef {{
 *   from: number, until: number, label: string, colour: string, ink: string,
 * }} Span
 */

/**
 * A span placed on the chart. `room` is the free width from its start.
 * @typedef {{
 *   span: Span, x: number, width: number, row: number, room: number,
 * }} Box
 */

/** With more boxes than this in a row, labels are omitted as clutter. */
const LABELLED_MAX = 40;

/**
 * Assigns each span to the row that has been free the longest. If no row is
 * free, the span partly overlaps another so that both stay visible.
 * @param {Layout} layout @param {Span[]} spans @param {number} count of rows
 * @returns {Box[]}
 */
function placeSpans(layout, spans, count) {
  /** @type {(Box | undefined)[]} The last box in each row. */
  const last = new Array(count).fill(undefined);
  return spans.map((span) => {
    const x = Math.max(xOf(layout, span.from), layout.left);
    const end = Math.min(xOf(layout, span.until), layout.right);
    const ends = last.map((box) => box === undefined ? 0 : box.x + box.width);
    const row = ends.indexOf(Math.min(...ends));
    const before = last[row];
    if (before !== undefined) before.room = x - before.x;
    const width = Math.max(end - x, 3);
    const box = {span, x, width, row, room: layout.right - x};
    last[row] = box;
    return box;
  });
}

/**
 * Draws spans as rows of boxes, with labels where there is space.
 * @param {Brush} brush @param {Layout} layout @param {Span[]} spans
 * @param {number} top @param {number} count of rows
 */
function drawSpans(brush, layout, spans, top, count) {
  const visible = spans.filter(
      ({from, until}) => from <= layout.until && until >= layout.from);
  const crowded = visible.length > LABELLED_MAX * count;
  brush.font(11);
  for (const {span, x, width, row, room} of placeSpans(
           layout, visible, count)) {
    const y = top + row * ROW;
    brush.box('paper', x - 1, y, width + 1, ROW - 3);
    brush.box(span.colour, x, y, width, ROW - 3, 2);
    const label = brush.width(span.label) + 8;
    const inside = label <= width;
    if (inside ? label > room : crowded || width + label > room) continue;
    brush.text(
        inside ? span.ink : 'dim', span.label, inside ? x + 4 : x + width + 4,
        y + (ROW - 3) / 2);
  }
}

/** @param {Brush} brush @param {string} name @param {number} y */
function drawRowName(brush, name, y) {
  brush.font(11.5);
  brush.text('dim', name, 20, y + (ROW - 3) / 2);
}

/** @param {Brush} brush @param {Run} run @param {Layout} layout */
function drawFaults(brush, run, layout) {
  if (layout.faultRows === 0) return;
  drawRowName(brush, 'Faults', layout.faults);
  const spans = run.faults.map(
      ({from, until, label}) =>
          ({from, until, label, colour: 'fault', ink: 'fault-ink'}));
  drawSpans(brush, layout, spans, layout.faults, layout.faultRows);
}

/** @param {Call} call @returns {Span} */
function callSpan({from, until, what, answer, node}) {
  const good = answer === 'ok';
  const label =
      `${what} \u2192 ${answer === '' ? 'no answer' : answer} \u00b7 n${node}`;
  return {
    from,
    until,
    label,
    colour: good ? 'client' : 'follower',
    ink: good ? 'client-ink' : 'follower-ink',
  };
}

/**
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {View} view
 */
function drawCalls(brush, run, layout, view) {
  if (layout.clientRows === 0) return;
  drawRowName(brush, 'Calls', layout.clients);
  const calls = run.calls.filter(
      ({node, what, answer}) =>
          (view.nodes.size === 0 || view.nodes.has(node)) &&
          (view.text === '' || `${what} ${answer}`.includes(view.text)));
  drawSpans(
      brush, layout, calls.map(callSpan), layout.clients, layout.clientRows);
}

const CUT_MARGIN = 7;

/**
 * Shades the lanes of nodes that a fault has cut off from the largest group. If
 * `cards` is true, shades only the nodes' cards, without a margin.
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {boolean} cards
 */
function drawCuts(brush, run, layout, cards) {
  for (const {from, until, cuts} of run.faults) {
    if (cuts.length === 0 || from > layout.until || until < layout.from) {
      continue;
    }
    const groups = groupsOf(run.data.nodes, cuts);
    const largest = Math.max(...groups.map((group) => group.length));
    const whole = groups.find((group) => group.length === largest);
    const x = Math.max(xOf(layout, from), layout.left);
    const width = Math.min(xOf(layout, until), layout.right) - x;
    for (const node of groups.filter((group) => group !== whole).flat()) {
      const lane = layout.lanes[node];
      const top = lane.role - (cards ? 0 : CUT_MARGIN);
      const bottom = lane.end + (cards ? 0 : CUT_MARGIN);
      brush.box('cut', x, top, width, bottom - top);
    }
  }
}

// Draws the complete chart and the overview.

const TICK_ROOM = 84;
const TICKS_MAX = 9;

/**
 * Returns a round time interval between axis labels, large enough that they do
 * not overlap. `room` is the width of the axis in pixels.
 * @param {number} span @param {number} room @returns {number}
 */
function tickStep(span, room) {
  const rough = span / Math.min(Math.max(room / TICK_ROOM, 1), TICKS_MAX);
  const power = 10 ** Math.floor(Math.log10(rough));
  return [1, 2, 5, 10]
             .map((each) => each * power)
             .find((step) => step >= rough) ??
      rough;
}

/** @param {number} at @param {number} step @returns {string} */
function timeText(at, step) {
  const digits = Math.max(0, 6 - Math.floor(Math.log10(step) + 1e-9));
  return `${(at / 1e6).toFixed(Math.min(digits, 6))} s`;
}

/** @param {Brush} brush @param {Layout} layout */
function drawAxis(brush, layout) {
  const step = tickStep(layout.until - layout.from, layout.right - layout.left);
  brush.font(11);
  const first = Math.ceil(layout.from / step) * step;
  for (let at = first; at <= layout.until; at += step) {
    const x = Math.round(xOf(layout, at)) + 0.5;
    brush.line('line', x, AXIS - 6, x, layout.height);
    const text = timeText(at, step);
    if (x + brush.width(text) / 2 > layout.right) continue;
    brush.text('dim', text, x - Math.min(brush.width(text) / 2, x - 60), 9);
  }
}

/**
 * Shades the time ranges that the report omits.
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 */
function drawMissing(brush, run, layout) {
  if (run.data.cutBefore === 0) return;
  const until = Math.min(xOf(layout, run.data.sinceMicros), layout.right);
  const width = until - layout.left;
  if (width <= 0) return;
  brush.hatch(
      'line', layout.left, layout.clients, width,
      layout.height - layout.clients);
}

/**
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {View} view
 */
function drawChosen(brush, run, layout, view) {
  const line = run.lines[view.line];
  if (line === undefined) return;
  drawChosenMessages(brush, run, layout, line.event);
  const x = xOf(layout, line.at);
  if (x < layout.left || x > layout.right) return;
  brush.line('ink', x, AXIS - 4, x, layout.height, 1);
  const lane = layout.lanes[line.node];
  if (line.node === 0 || lane === undefined) return;
  brush.box('ink', x - 3, lane.role - 3, 6, lane.end - lane.role + 6, 3);
}

/**
 * Wraps text into at most `count` lines, with an ellipsis if it is cut short.
 * @param {Brush} brush @param {string} text @param {number} room
 * @param {number} count @returns {string[]}
 */
function wrapText(brush, text, room, count) {
  /** @type {string[]} */
  const lines = [''];
  for (const word of text.split(' ')) {
    const last = lines[lines.length - 1];
    const longer = last === '' ? word : `${last} ${word}`;
    if (last === '' || brush.width(longer) <= room) {
      lines[lines.length - 1] = longer;
    } else if (lines.length < count) {
      lines.push(word);
    } else {
      lines[lines.length - 1] = `${last} \u2026`;
      break;
    }
  }
  return lines;
}

/**
 * Draws the violation's text next to its marker, on the side with more space.
 * @param {Brush} brush @param {Layout} layout @param {string} text
 * @param {number} x @param {number} y
 */
function drawCallout(brush, layout, text, x, y) {
  brush.font(12, 550);
  const lines = wrapText(brush, text, 270, 3);
  const width = Math.max(...lines.map((line) => brush.width(line))) + 20;
  const height = lines.length * 16 + 12;
  const left = x - width - 14 >= layout.left ? x - width - 14 : x + 14;
  const top = Math.min(y, layout.height - height - 4);
  brush.box('bad', left, top, width, height, 5);
  brush.box('bad-soft', left + 1, top + 1, width - 2, height - 2, 4);
  lines.forEach((line, i) => {
    brush.text('bad', line, left + 10, top + 14 + i * 16);
  });
}

/** @param {Brush} brush @param {Run} run @param {Layout} layout */
function drawViolation(brush, run, layout) {
  const {violation, cutAfter} = run.data;
  const x = xOf(layout, run.end);
  if (violation === undefined || cutAfter === 1) return;
  if (x < layout.left || x > layout.right) return;
  brush.line('bad', x, AXIS - 6, x, layout.height, 2);
  const node = accusedNodes(run)[0] ?? 0;
  const lane = layout.lanes[Math.max(node, 1)];
  // If the violation names no node, draw the marker above all nodes.
  const y = node === 0 ? AXIS + 6 : (lane.role + lane.members) / 2;
  brush.context.beginPath();
  brush.context.arc(x, y, 10, 0, 2 * Math.PI);
  brush.context.fillStyle = brush.colours['bad'];
  brush.context.fill();
  brush.cross('paper', x, y, 4, 2.2);
  if (violation.evidence.length > 0) return;
  const below = lane.end + 8;
  const room = layout.height - below;
  drawCallout(
      brush, layout, violation.detail, x, room > 60 ? below : lane.role - 62);
}

/**
 * Draws the chart and returns its layout, which the mouse handlers need.
 * @param {Brush} brush @param {Run} run @param {View} view
 * @returns {Layout}
 */
function drawChart(brush, run, view) {
  const [width, height] = brush.begin();
  const layout = layOut(run, view, width, height);
  const {context} = brush;
  drawAxis(brush, layout);
  context.save();
  context.beginPath();
  context.rect(layout.left, 0, layout.right - layout.left + 12, height);
  context.clip();
  drawCuts(brush, run, layout, false);
  drawMissing(brush, run, layout);
  drawMessages(brush, run, layout, view);
  context.restore();
  drawLanes(brush, run, layout, view);
  drawFaults(brush, run, layout);
  drawCalls(brush, run, layout, view);
  drawChosen(brush, run, layout, view);
  drawViolation(brush, run, layout);
  return layout;
}

/**
 * Draws the overview of the whole run and returns its layout.
 * @param {Brush} brush @param {Run} run @param {View} view
 * @returns {Layout}
 */
function drawOverview(brush, run, view) {
  const [width, height] = brush.begin();
  const [first, last] = wholeSpan(run);
  const whole = {...view, from: first, until: last};
  const layout = layOut(run, whole, width, height);
  const each = (height - 8) / run.data.nodes;
  for (const {node, from, until, role} of run.periods.flat()) {
    const x = xOf(layout, from);
    const colour = (ROLE_COLOURS[role] ?? ['soft'])[0];
    const room = Math.max(xOf(layout, until) - x, 0.7);
    brush.box(colour, x, 4 + (node - 1) * each, room, Math.max(each - 1, 2));
  }
  drawWindow(brush, layout, view, height);
  if (run.data.violation !== undefined && run.data.cutAfter === 0) {
    const x = xOf(layout, run.end);
    brush.line('bad', x, 0, x, height, 2.5);
  }
  brush.font(11.5);
  brush.text('dim', 'Whole run', 20, height / 2);
  return layout;
}

/**
 * @param {Brush} brush @param {Layout} layout @param {View} view
 * @param {number} height
 */
function drawWindow(brush, layout, view, height) {
  const x = xOf(layout, view.from);
  const width =
      Math.max(Math.min(xOf(layout, view.until), layout.right) - x, 3);
  brush.context.globalAlpha = 0.62;
  brush.box('paper', layout.left, 0, x - layout.left, height);
  brush.box('paper', x + width, 0, layout.right - x - width, height);
  brush.context.globalAlpha = 1;
  brush.context.strokeStyle = brush.colours['ink'];
  brush.context.lineWidth = 1.5;
  brush.context.strokeRect(x, 1, width, height - 2);
}

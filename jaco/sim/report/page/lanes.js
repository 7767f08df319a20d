// Draws each node's card: its role over time, configuration, log and disk.

/**
 * Maps each role to its background colour and its text colour.
 * @type {Record<string, [string, string]>}
 */
const ROLE_COLOURS = {
  'leader': ['leader', 'leader-ink'],
  'candidate': ['candidate', 'candidate-ink'],
  'pre-candidate': ['candidate', 'candidate-ink'],
  'follower': ['follower', 'follower-ink'],
  'running': ['follower', 'follower-ink'],
  'in repair': ['repair', 'repair-ink'],
  'down': ['down', 'down-ink'],
  'waiting': ['soft', 'dim'],
};

/**
 * Returns alternative labels for a period, from longest to shortest.
 * @param {Period} period @returns {string[]}
 */
function periodTexts({role, term, why}) {
  if (role === 'down') return [`down: ${why}`, 'down'];
  if (role === 'waiting') return ['not a member yet', 'waits'];
  if (role === 'in repair') return ['log in repair', 'repair'];
  if (term === 0) return [role];
  return [`${role} \u00b7 term ${term}`, `term ${term}`, `${term}`];
}

/**
 * Draws the longest of `texts` that fits.
 * @param {Brush} brush @param {string} colour @param {string[]} texts
 * @param {number} x @param {number} y @param {number} room
 */
function writeFitting(brush, colour, texts, x, y, room) {
  if (room < 8) return;
  const text = texts.find((each) => brush.width(each) <= room);
  if (text !== undefined) brush.text(colour, text, x, y);
}

/**
 * @param {Brush} brush @param {Layout} layout @param {Lane} lane
 * @param {Period} period
 */
function drawPeriod(brush, layout, lane, period) {
  const from = Math.max(xOf(layout, period.from), layout.left);
  const until = Math.min(xOf(layout, period.until), layout.right);
  if (until < layout.left || from > layout.right) return;
  const width = Math.max(until - from, 1);
  const height = lane.members - lane.role;
  const [colour, ink] = ROLE_COLOURS[period.role] ?? ['soft', 'dim'];
  brush.box(colour, from, lane.role, width, height);
  if (period.role === 'pre-candidate') {
    brush.hatch('paper', from, lane.role, width, height);
  }
  if (period.role === 'down') coverCard(brush, lane, from, width);
  if (width > 3) brush.box('paper', from + width - 1, lane.role, 1, height);
  writeFitting(
      brush, ink, periodTexts(period), from + 6, lane.role + height / 2,
      width - 10);
}

/**
 * Covers the log and disk rows for a time when the server is down.
 * @param {Brush} brush @param {Lane} lane @param {number} x
 * @param {number} width
 */
function coverCard(brush, lane, x, width) {
  brush.box('soft', x, lane.members, width, lane.end - lane.members);
  brush.hatch('heartbeat', x, lane.members, width, lane.end - lane.members);
}

/** @param {Brush} brush @param {Run} run @param {Layout} layout */
function drawPauses(brush, run, layout) {
  for (const {node, from, until} of run.pauses) {
    const lane = layout.lanes[node];
    const x = Math.max(xOf(layout, from), layout.left);
    const width = Math.min(xOf(layout, until), layout.right) - x;
    if (width <= 0) continue;
    brush.box('fault', x, lane.role, width, lane.end - lane.role);
    brush.hatch('fault-ink', x, lane.role, width, lane.members - lane.role);
    writeFitting(
        brush, 'fault-ink', ['paused'], x + 6, (lane.log + lane.disk) / 2,
        width - 10);
  }
}

/**
 * Returns the range of log indexes in view. Scaling to that range keeps small
 * changes visible.
 * @param {Run} run @param {Layout} layout @returns {[number, number]}
 */
function indexRange(run, layout) {
  let low = Infinity;
  let high = 0;
  for (const own of run.standings) {
    const first = Math.max(placeOf(own, (line) => line.at, layout.from) - 1, 0);
    for (let i = first; i < own.length && own[i].at <= layout.until; ++i) {
      const now = own[i].standing;
      if (now === null || now.last === 0) continue;
      low = Math.min(low, now.commit);
      high = Math.max(high, now.last);
    }
  }
  return high === 0 ? [0, 1] : [Math.max(low - 1, 0), Math.max(high, low + 4)];
}

/**
 * @param {Brush} brush @param {Lane} lane @param {[number, number]} range
 * @param {Standing} now @param {number} x @param {number} width
 */
function drawLogStep(brush, lane, range, now, x, width) {
  const room = lane.disk - lane.log - 2;
  /** @param {number} index */
  const heightOf = (index) =>
      Math.max(0, (index - range[0]) / (range[1] - range[0])) * room;
  const floor = lane.disk - 1;
  const last = heightOf(now.last);
  const commit = Math.min(heightOf(now.commit), last);
  brush.box('heartbeat', x, floor - last, width, last - commit);
  brush.box('log', x, floor - commit, width, commit);
  if (now.durable >= now.last) return;
  const pending = Math.max(last - heightOf(now.durable), 2);
  brush.box('pending', x, floor - last, width, pending);
}

/**
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {number} node @param {[number, number]} range
 */
function drawLog(brush, run, layout, node, range) {
  const lane = layout.lanes[node];
  const own = run.standings[node];
  const from = Math.max(layout.from, wholeFrom(run));
  const first = Math.max(placeOf(own, (line) => line.at, from) - 1, 0);
  const left = xOf(layout, from);
  let drawn = Math.max(xOf(layout, own[first]?.at ?? 0), left);
  for (let i = first; i < own.length && own[i].at <= layout.until; ++i) {
    const now = own[i].standing;
    if (now === null) continue;
    const x = Math.max(xOf(layout, own[i].at), left);
    const next = i + 1 < own.length ? own[i + 1].at : run.end;
    const width = Math.min(xOf(layout, next), layout.right) - x;
    // Skip narrow steps. The next step that is drawn covers them.
    if (x + width < drawn + 0.5 && i + 1 < own.length) continue;
    drawLogStep(brush, lane, range, now, drawn, x + width - drawn);
    drawn = x + width;
  }
  if (lane.disk - lane.log < 20 || run.data.hasLog === 0) return;
  labelLog(brush, layout, lane, own, first, xOf(layout, run.end));
}

/**
 * Labels the commit index where it changes, if there is space. `own` holds the
 * node's state lines, and `end` is the x coordinate of the end of the run.
 * @param {Brush} brush @param {Layout} layout @param {Lane} lane
 * @param {Line[]} own @param {number} first @param {number} end
 */
function labelLog(brush, layout, lane, own, first, end) {
  let free = layout.left;
  let written = -1;
  const right = Math.min(layout.right, end);
  for (let i = first; i < own.length && own[i].at <= layout.until; ++i) {
    const commit = own[i].standing?.commit ?? 0;
    const x = Math.max(xOf(layout, own[i].at), layout.left);
    const width = brush.width(`${commit}`);
    if (commit === written || x < free || x + width + 6 > right) {
      continue;
    }
    brush.text('dim', `${commit}`, x + 3, lane.disk - 7);
    free = x + width + 26;
    written = commit;
  }
}

/** @param {Brush} brush @param {Run} run @param {Layout} layout */
function drawJobs(brush, run, layout) {
  const drawn = layout.lanes.map(() => -Infinity);
  for (const {node, asked, effect, done} of run.jobs) {
    if (asked > layout.until) break;
    const end = Math.min(done, run.end);
    if (end < layout.from) continue;
    const lane = layout.lanes[node];
    const x = Math.max(xOf(layout, asked), layout.left);
    const until = Math.min(xOf(layout, end), layout.right);
    // Skip disk jobs less than a pixel apart, which would look like one.
    if (until < drawn[node] + 0.5) continue;
    drawn[node] = until;
    const middle = Math.min(xOf(layout, Math.min(effect, run.end)), until);
    const height = lane.end - lane.disk - 2;
    brush.box(
        'heartbeat', x, lane.disk + 1 + height / 2 - 0.5,
        Math.max(middle - x, 0), 1.5);
    brush.box(
        'dim', Math.max(middle, x), lane.disk + 1, Math.max(until - middle, 1),
        height);
  }
}

/**
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {View} view @param {number} node
 */
function drawLaneName(brush, run, layout, view, node) {
  const lane = layout.lanes[node];
  const muted = view.nodes.size > 0 && !view.nodes.has(node);
  const accused = accusedNodes(run).includes(node);
  brush.font(13, 650);
  brush.text(
      accused   ? 'bad' :
          muted ? 'heartbeat' :
                  'ink',
      nodeName(run.data, node), 20, (lane.role + lane.members) / 2);
  if (lane.disk - lane.log < 20) return;
  brush.font(10.5);
  const caption = run.data.nodeNames.length > 0 ? `node ${node}` : 'log';
  brush.text('dim', caption, 20, (lane.log + lane.disk) / 2);
  brush.text('dim', 'disk', 20, (lane.disk + lane.end) / 2 + 1);
}

/**
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {View} view
 */
function drawLanes(brush, run, layout, view) {
  const range = indexRange(run, layout);
  for (const lane of layout.lanes.slice(1)) {
    brush.box(
        'paper', layout.left, lane.role, layout.right - layout.left,
        lane.end - lane.role);
  }
  drawCuts(brush, run, layout, true);
  brush.font(10);
  for (let node = 1; node <= run.data.nodes; ++node) {
    drawMembers(brush, run, layout, node);
    drawLog(brush, run, layout, node, range);
  }
  drawJobs(brush, run, layout);
  for (let node = 1; node <= run.data.nodes; ++node) {
    const lane = layout.lanes[node];
    brush.font(lane.members - lane.role >= 16 ? 11.5 : 10, 550);
    const periods = run.periods[node];
    const first = placeOf(periods, (each) => each.until, layout.from);
    for (let i = first; i < periods.length; ++i) {
      if (periods[i].from > layout.until) break;
      drawPeriod(brush, layout, lane, periods[i]);
    }
    drawLaneName(brush, run, layout, view, node);
  }
  brush.font(11);
  drawPauses(brush, run, layout);
}

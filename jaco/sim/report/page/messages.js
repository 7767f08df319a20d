// Draws messages as arrows between the cards of two nodes.

/**
 * The minimum gap in pixels between arrows of one kind on one link. Closer
 * arrows would look like one.
 */
const GAPS = new Map([
  ['heartbeat', 9],
  ['append', 2.5],
  ['request', 3.5],
  ['snapshot', 3],
  ['vote', 1.5],
]);
const ARROWS_WITH_HEADS_MAX = 900;
const LABELS_MAX = 160;

/**
 * Shortens the text of a message to fit in a label.
 * @param {string} text @returns {string}
 */
function shortText(text) {
  const word = /^\w*/.exec(text)?.[0] ?? '';
  /** @param {RegExp} pattern */
  const find = (pattern) => pattern.exec(text)?.[1];
  const entries = /entries=\d+:(\d+)\.\.\d+:(\d+)/.exec(text);
  if (entries !== null) {
    const [, first, last] = entries;
    return `Append ${first === last ? first : `${first}\u2013${last}`}`;
  }
  if (word === 'Appended') return `Appended ${find(/match=(\d+)/)}`;
  if (/^(Pre)?Vote/.test(word)) return `${word} t${find(/term=(\d+)/)}`;
  return word === 'Append' ? 'heartbeat' : word;
}

/**
 * The start and end points of an arrow.
 * @typedef {{
 *   message: Message, x1: number, y1: number, x2: number, y2: number,
 * }} Arrow
 */

/** @param {Layout} layout @param {Message} message @returns {Arrow} */
function arrowOf(layout, message) {
  const from = layout.lanes[message.from];
  const to = layout.lanes[message.to];
  const down = message.to > message.from;
  const y1 = down ? from.end : from.role;
  let y2 = down ? to.role : to.end;
  const x1 = xOf(layout, message.sent);
  let x2 = xOf(layout, message.arrived);
  const onItsWay = message.end < 0;
  // Draw a stub for a message that was dropped at the sender or was still in
  // flight when the run ended.
  if (onItsWay || (message.lost && message.arrived === message.sent)) {
    y2 = y1 + Math.sign(y2 - y1) * Math.min(18, Math.abs(y2 - y1) / 2);
    x2 = Math.min(x2, x1 + (onItsWay ? 8 : 0));
  }
  return {message, x1, y1, x2, y2};
}

/**
 * Returns the visible arrows, omitting those that would overlap.
 * @param {Run} run @param {Layout} layout @param {View} view
 * @returns {Arrow[]}
 */
function visibleArrows(run, layout, view) {
  /** @type {Map<string, number>} */
  const drawn = new Map();
  /** @type {Arrow[]} */
  const arrows = [];
  for (const message of run.messages) {
    if (message.sent > layout.until) break;
    if (message.arrived < layout.from || !wantsMessage(view, message)) continue;
    const arrow = arrowOf(layout, message);
    const {family, from, to, lost} = message;
    const key = `${family} ${from} ${to} ${lost}`;
    const gap = GAPS.get(family) ?? 2;
    if (arrow.x1 < (drawn.get(key) ?? -Infinity) + gap) continue;
    drawn.set(key, arrow.x1);
    arrows.push(arrow);
  }
  return arrows;
}

/** @param {Brush} brush @param {Arrow} arrow */
function drawHead(brush, {message, x1, y1, x2, y2}) {
  const {context} = brush;
  const angle = Math.atan2(y2 - y1, x2 - x1);
  context.fillStyle = brush.colours[message.family];
  context.beginPath();
  context.moveTo(x2, y2);
  for (const side of [-0.38, 0.38]) {
    context.lineTo(
        x2 - 8 * Math.cos(angle + side), y2 - 8 * Math.sin(angle + side));
  }
  context.fill();
}

/** @param {Brush} brush @param {Arrow} arrow @param {boolean} heads */
function drawArrow(brush, arrow, heads) {
  const {message, x1, y1, x2, y2} = arrow;
  const faint = message.family === 'heartbeat';
  brush.line(message.family, x1, y1, x2, y2, faint ? 0.8 : 1.3);
  if (message.lost) {
    brush.cross(heads ? 'bad' : message.family, x2, y2, 3);
  } else if (heads && message.end >= 0) {
    drawHead(brush, arrow);
  }
}

/**
 * Labels as many arrows as there is space for. `end` is the x coordinate of the
 * end of the run.
 * @param {Brush} brush @param {Layout} layout @param {Arrow[]} arrows
 * @param {number} end
 */
function labelArrows(brush, layout, arrows, end) {
  /** @type {[number, number, number][]} */
  const taken = [];
  brush.font(10.5);
  for (const {message, x1, y1, x2, y2} of arrows) {
    if (message.family === 'heartbeat' || taken.length >= LABELS_MAX) continue;
    const text = shortText(message.text);
    const width = brush.width(text);
    const x = (x1 + x2) / 2 + 5;
    const next = layout.lanes[message.from + (y2 > y1 ? 1 : -1)];
    // Put the label in the gap next to the sender, where no card covers it.
    const across = y2 > y1 ? (y1 + next.role) / 2 : (y1 + next.end) / 2;
    const middle =
        Math.abs(y2 - y1) <= 18 ? y2 + Math.sign(y2 - y1) * 11 : across;
    const share = Math.min((middle - y1) / (y2 - y1), 1);
    const at = Math.min(x, x1 + (x2 - x1) * share + 5);
    if (Math.abs(next.role - y1) < 24 && Math.abs(next.end - y1) < 24) continue;
    if (at < layout.left || at + width > Math.min(layout.right, end)) continue;
    if (taken.some(
            ([left, right, y]) => at < right + 6 && at + width > left - 6 &&
                Math.abs(y - middle) < 17)) {
      continue;
    }
    taken.push([at, at + width, middle]);
    brush.context.globalAlpha = 0.85;
    brush.box('paper', at - 2, middle - 7, width + 4, 14);
    brush.context.globalAlpha = 1;
    brush.text(message.family, text, at, middle);
  }
}

/**
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {View} view
 */
function drawMessages(brush, run, layout, view) {
  const arrows = visibleArrows(run, layout, view);
  const heads = arrows.length <= ARROWS_WITH_HEADS_MAX;
  const {context} = brush;
  const crowd = arrows.length / (layout.right - layout.left);
  const alpha = Math.min(1, Math.max(0.16, 0.35 / crowd));
  for (const heartbeats of [true, false]) {
    context.globalAlpha = alpha;
    for (const arrow of arrows) {
      if ((arrow.message.family === 'heartbeat') !== heartbeats) continue;
      drawArrow(brush, arrow, heads);
    }
  }
  context.globalAlpha = 1;
  if (heads) labelArrows(brush, layout, arrows, xOf(layout, run.end));
}

/**
 * Draws the messages that the selected event sent or received, on top.
 * @param {Brush} brush @param {Run} run @param {Layout} layout
 * @param {number} event
 */
function drawChosenMessages(brush, run, layout, event) {
  for (const message of run.messages) {
    const sent = run.lines[message.line].event === event;
    const arrived = message.end >= 0 && run.lines[message.end].event === event;
    if (!sent && !arrived) continue;
    const arrow = arrowOf(layout, message);
    brush.line(message.family, arrow.x1, arrow.y1, arrow.x2, arrow.y2, 3);
    if (message.lost) {
      brush.cross('bad', arrow.x2, arrow.y2, 5, 2.5);
    } else {
      drawHead(brush, arrow);
    }
  }
}

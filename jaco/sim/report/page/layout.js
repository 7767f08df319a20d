// Positions of the parts of the chart, in pixels.

/**
 * The vertical position of each part of a node's card: role, configuration, log
 * and disk. Messages are drawn between the cards.
 * @typedef {{
 *   top: number, bottom: number, role: number, members: number, log: number,
 *   disk: number, end: number,
 * }} Lane
 */

/**
 * @typedef {{
 *   width: number, height: number, left: number, right: number, axis: number,
 *   faults: number, faultRows: number, clients: number, clientRows: number,
 *   lanes: Lane[], from: number, until: number,
 * }} Layout
 */

const AXIS = 24;
const ROW = 17;
const GUTTER = 92;
const GUTTER_MAX = 230;

/**
 * Returns the heights of the role, members, log and disk rows in a lane of the
 * given height.
 * @param {number} height @returns {[number, number, number, number]}
 */
function cardHeights(height) {
  if (height >= 100) return [20, 13, 24, 6];
  if (height >= 76) return [16, 11, 13, 5];
  if (height >= 62) return [16, 4, 13, 5];
  return [13, 3, 7, 4];
}

/**
 * Returns the position of a node's card. The cards are spread from top to
 * bottom over `height`. The configuration row is optional, because some kinds
 * of servers report no configuration.
 * @param {Run} run @param {number} top @param {number} height
 * @param {number} node @returns {Lane}
 */
function laneAt(run, top, height, node) {
  const {nodes} = run.data;
  const [role, band, log, disk] = cardHeights(height / nodes);
  const members = run.members.some((own) => own.length > 0) ? band : 0;
  const card = role + members + log + disk + 2;
  const step = (height - card) / Math.max(nodes - 1, 1);
  const first = top + (node - 1) * step;
  const margin = Math.min(step - card, 60) / 2;
  return {
    top: first - margin,
    bottom: first + card + margin,
    role: first,
    members: first + role,
    log: first + role + members,
    disk: first + role + members + log + 1,
    end: first + card,
  };
}

/**
 * Returns the width of the column of names. Tracks have longer names than
 * nodes.
 * @param {Run} run @param {number} width @returns {number}
 */
function gutterWidth(run, width) {
  const longest =
      run.data.tracks.reduce((most, {length}) => Math.max(most, length), 0);
  return Math.max(GUTTER, Math.min(30 + longest * 7, GUTTER_MAX, width / 4));
}

/**
 * @param {Run} run @param {View} view @param {number} width
 * @param {number} height @returns {Layout}
 */
function layOut(run, view, width, height) {
  const nodes = run.data.nodes;
  const rows = height / nodes < 130 ? 2 : 3;
  const faultRows = Math.min(run.faults.length, rows);
  const clientRows = Math.min(run.calls.length, rows);
  const faults = AXIS;
  const clients = faults + faultRows * ROW + (faultRows > 0 ? 8 : 0);
  const top = clients + clientRows * ROW + (clientRows > 0 ? 12 : 0);
  return {
    width,
    height,
    left: gutterWidth(run, width),
    right: width - 14,
    axis: AXIS,
    faults,
    faultRows,
    clients,
    clientRows,
    from: view.from,
    until: view.until,
    lanes: Array.from(
        {length: nodes + 1},
        (_, node) => laneAt(run, top, height - top - 6, node)),
  };
}

/** @param {Layout} layout @param {number} at @returns {number} */
function xOf(layout, at) {
  const share = (at - layout.from) / (layout.until - layout.from);
  return layout.left + share * (layout.right - layout.left);
}

/** @param {Layout} layout @param {number} x @returns {number} */
function timeAt(layout, x) {
  const share = (x - layout.left) / (layout.right - layout.left);
  return layout.from + share * (layout.until - layout.from);
}

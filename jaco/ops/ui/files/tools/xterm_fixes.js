// Corrects control sequences that Debian's xterm.js 3.8.1 gets wrong. That
// version has no API for this, so the code uses its private members. Version
// 5.3, in Debian 13, needs only the limits on loops.

/** @typedef {(parameters: number[], prefix: string) => void} Handler */

// The final characters of the sequences that xterm.js knows with a prefix. It
// mistakes others, such as vim's keyboard options, for the unprefixed ones.
const PREFIXED = 'JKchlnpq';
// The sequences that loop as often as their parameter says.
const LINE_LOOPS = 'LMST';
const COLUMN_LOOPS = '@IPXZb';

/**
 * Replaces the handlers that break full-screen programs.
 * @param {any} core
 */
function fixHandlers(core) {
  const input = core._inputHandler;
  /** @type {(final: string, handler: Handler) => void} */
  const set = (final, handler) => input._parser.setCsiHandler(final, handler);
  // Repeating a character must move the cursor.
  set('b', ([count]) => {
    input.repeatPrecedingCharacter([count]);
    core.buffer.x = Math.min(core.buffer.x + (count || 1), core.cols);
  });
  // Scrolling down must insert lines at the top.
  set('T', (parameters) => {
    if (parameters.length > 1) return;
    const {y} = core.buffer;
    core.buffer.y = core.buffer.scrollTop;
    input.insertLines(parameters);
    core.buffer.y = y;
  });
  // An empty scroll region must be ignored.
  set('r', ([top, bottom]) => {
    if ((top || 1) < Math.min(bottom || core.rows, core.rows)) {
      input.setScrollRegion([top, bottom]);
    }
  });
}

/**
 * Limits the loops of version 5, whose handlers share their parameters.
 * @param {any} core
 */
function limitLoops(core) {
  for (const final of LINE_LOOPS + COLUMN_LOOPS) {
    const limit = (/** @type {{params: Int32Array}} */ {params}) => {
      const most = LINE_LOOPS.includes(final) ? core.rows : core.cols;
      params[0] = Math.min(params[0], most);
      return false;  // The next handler runs too.
    };
    core._inputHandler._parser.registerCsiHandler({final}, limit);
  }
}

/** @param {any} terminal */
export function fixTerminal(terminal) {
  const core = terminal._core;
  const parser = core._inputHandler._parser;
  if (!parser.setCsiHandler) return limitLoops(core);
  fixHandlers(core);
  for (const [code, handle] of Object.entries(parser._csiHandlers)) {
    const final = String.fromCharCode(Number(code));
    /** @type {Handler} */
    const checked = ([first, ...rest], prefix) => {
      if (prefix && !PREFIXED.includes(final)) return;
      if (LINE_LOOPS.includes(final)) first = Math.min(first, core.rows);
      if (COLUMN_LOOPS.includes(final)) first = Math.min(first, core.cols);
      handle([first, ...rest], prefix);
    };
    parser.setCsiHandler(final, checked);
  }
  // After an exception, xterm.js would never draw again.
  const parse = parser.parse.bind(parser);
  parser.parse = (/** @type {string} */ text) => {
    try {
      parse(text);
    } catch (error) {
      parser.reset();
      terminal.reset();
    }
  };
}

// Splits a log into lines and interprets its ANSI colours (ECMA-48 SGR). Other
// escape sequences are dropped, so a log cannot move the cursor or add links.

import {plain} from '../core/format.js';

/** @typedef {Record<string, string>} Style CSS properties. */
/**
 * A line without escape sequences. Each run is a style and where it starts.
 * @typedef {{text: string, runs: {start: number, style: Style}[]}} Line
 */

// Longer lines are split.
const LINE_CHARACTERS_MAX = 16384;
// A split may break an escape sequence that is longer than this.
const ESCAPE_CHARACTERS_MAX = 64;

/** The 16 basic colours, chosen to be legible on the dark console. */
export const PALETTE = {
  black: '#6e7681',
  red: '#ff7b72',
  green: '#3fb950',
  yellow: '#d29922',
  blue: '#58a6ff',
  magenta: '#bc8cff',
  cyan: '#39c5cf',
  white: '#b1bac4',
  brightBlack: '#8b949e',
  brightRed: '#ffa198',
  brightGreen: '#56d364',
  brightYellow: '#e3b341',
  brightBlue: '#79c0ff',
  brightMagenta: '#d2a8ff',
  brightCyan: '#56d4dd',
  brightWhite: '#ffffff',
};
const COLOURS = Object.values(PALETTE);

/** @type {Style} */
const UNSTYLED = {};
/** @type {Line['runs']} */
const UNSTYLED_RUNS = [{start: 0, style: UNSTYLED}];

/** @type {Record<number, Style>} */
const ATTRIBUTES = {
  1: {fontWeight: 'bold'},
  2: {opacity: '0.7'},
  3: {fontStyle: 'italic'},
  4: {textDecoration: 'underline'},
  9: {textDecoration: 'line-through'},
  22: {fontWeight: '', opacity: ''},
  23: {fontStyle: ''},
  24: {textDecoration: ''},
  29: {textDecoration: ''},
  39: {color: ''},
  49: {backgroundColor: ''},
};
COLOURS.forEach((color, i) => {
  const code = i < 8 ? 30 + i : 90 + i - 8;
  ATTRIBUTES[code] = {color};
  // A translucent background keeps light text legible.
  ATTRIBUTES[code + 10] = {backgroundColor: `${color}55`};
});

// Matches a control sequence, an operating system command or a short escape.
const ESCAPE =
    // eslint-disable-next-line no-control-regex
    /\x1b(?:\[([0-?]*)[ -/]*([@-~]|$)|\][^\x07\x1b]*\x07?|[ -/]*[0-~]|$)/g;

/**
 * Removes a 256-colour or RGB argument from `codes`. Returns its CSS colour.
 * @param {number[]} codes
 */
function takeColour(codes) {
  if (codes.shift() === 2) return `rgb(${codes.splice(0, 3)})`;
  const index = codes.shift() ?? 0;
  if (index < 16) return COLOURS[index];
  if (index >= 232) return `rgb(${Array(3).fill(8 + 10 * (index - 232))})`;
  const levels = [36, 6, 1].map((step) => Math.floor((index - 16) / step) % 6);
  return `rgb(${levels.map((level) => level && 55 + 40 * level)})`;
}

/**
 * Converts a parameter, which may have parts after colons, to plain codes.
 * @param {string} parameter
 */
function codesOf(parameter) {
  const [code, kind, ...rest] = parameter.split(':').map(Number);
  if (code === 4 && kind === 0) return [24];
  if (kind === undefined || ![38, 48, 58].includes(code)) return [code];
  // A colour space may precede red, green and blue.
  return [code, kind, ...(rest.length > 3 ? rest.slice(1, 4) : rest)];
}

/**
 * Returns `style` as changed by the parameters of an SGR sequence.
 * @param {Style} style
 * @param {string} parameters
 */
function restyle(style, parameters) {
  const codes = parameters.split(';').flatMap(codesOf);
  for (let code = codes.shift(); code !== undefined; code = codes.shift()) {
    if (code === 38) {
      style = {...style, color: takeColour(codes)};
    } else if (code === 48) {
      style = {...style, backgroundColor: takeColour(codes)};
    } else if (code === 58) {
      takeColour(codes);  // The colour of underlines is not shown.
    } else {
      style = code === 0 ? UNSTYLED : {...style, ...ATTRIBUTES[code]};
    }
  }
  return style;
}

/**
 * @param {string} raw
 * @param {Style} style The style at the start of the line.
 * @return {Line}
 */
function parseLine(raw, style) {
  if (style === UNSTYLED && !raw.includes('\x1b')) {
    return {text: plain(raw), runs: UNSTYLED_RUNS};
  }
  const runs = [{start: 0, style}];
  let text = '';
  let done = 0;
  for (let match = ESCAPE.exec(raw); match; match = ESCAPE.exec(raw)) {
    text += plain(raw.slice(done, match.index));
    done = ESCAPE.lastIndex;
    if (match[2] !== 'm' || /[<-?]/.test(match[1])) continue;
    style = restyle(style, match[1]);
    runs.push({start: text.length, style});
  }
  return {text: text + plain(raw.slice(done)), runs};
}

/**
 * Returns where to split a long line without breaking an escape sequence or a
 * surrogate pair.
 * @param {string} raw
 */
function splitPoint(raw) {
  const head = raw.slice(0, LINE_CHARACTERS_MAX);
  const escape = head.lastIndexOf('\x1b');
  if (escape >= head.length - ESCAPE_CHARACTERS_MAX) return escape;
  return head.length - Number(/[\ud800-\udbff]$/.test(head));
}

/** Turns chunks of bytes, which may end anywhere, into lines. */
export class LineParser {
  constructor() {
    this.decoder = new TextDecoder();
    this.style = UNSTYLED;
    this.pending = '';
  }

  /**
   * Returns the lines that `bytes` complete. A carriage return also ends a
   * line, so that no output is overwritten.
   * @param {Uint8Array} bytes
   */
  push(bytes) {
    const text = this.pending + this.decoder.decode(bytes, {stream: true});
    const pieces = [];
    for (let raw of text.split(/\r?\n|\r(?!$)/)) {
      while (raw.length - Number(raw.endsWith('\r')) > LINE_CHARACTERS_MAX) {
        const end = splitPoint(raw);
        pieces.push(raw.slice(0, end));
        raw = raw.slice(end);
      }
      pieces.push(raw);
    }
    this.pending = pieces.pop() ?? '';
    return pieces.map((raw) => {
      const line = parseLine(raw, this.style);
      this.style = line.runs[line.runs.length - 1].style;
      return line;
    });
  }

  /** Returns a list with the unfinished last line, if there is one. */
  unfinished() {
    const raw = this.pending.replace(/\r$/, '');
    return raw ? [parseLine(raw, this.style)] : [];
  }
}

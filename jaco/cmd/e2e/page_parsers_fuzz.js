// The browser's side of e2e_page_parsers_test.py. It is the body of an async
// function, and returns the functions that the test calls.

const load = (name) => import(`/ui/~assets/${name}.js`);
const {loadVendor} = await load('core/dom');
const {LineParser} = await load('tools/ansi');
const {toBase64} = await load('tools/bytes');
const {LogSource} = await load('tools/log_source');
const {fixTerminal} = await load('tools/xterm_fixes');
await loadVendor('xterm.js');

const TOKENS = [
  ...'\r\n\t\x07\x1b\x9b\u202e😀é;:?>[]{}"\\ 01259m@ABHIJKLMPSTXZbhlru',
  ...['\r\n', '\x1b]8;;', '\x1bM', '\x1b[38;', '\x1b[31m', '\x1b[?1049'],
  ...['\x1b[', '\x1b[', '\x1b[3', '\x1b[2;4r', '\x1b[99999999999'],
];

let state = 1;
const below = (limit) => (state = state * 48271 % 0x7fffffff) % limit;
const encode = (text) => new TextEncoder().encode(text);
const randomText = () =>
    Array.from({length: below(60)}, () => TOKENS[below(TOKENS.length)])
        .join('');

/** Splits `bytes` at random, and more finely toward the end. */
function chunksOf(bytes) {
  if (bytes.length === 0) return [];
  const size = 1 + below(Math.ceil(bytes.length / 8));
  return [bytes.subarray(0, size), ...chunksOf(bytes.subarray(size))];
}

function linesOf(chunks) {
  const parser = new LineParser();
  return chunks.flatMap((one) => parser.push(one)).concat(parser.unfinished());
}

/** Returns `chunks` as LogSource reads them from a fragmented response. */
async function throughFrames(chunks) {
  const frames = chunks.map(
      (one) => JSON.stringify({File: randomText(), Data: toBase64(one)}));
  const body = chunksOf(encode(frames.join(['', '{}', '\n'][below(3)])));
  window.fetch = async () => new Response(new ReadableStream({
    pull: (out) => body.length ? out.enqueue(body.shift()) : out.close(),
  }));
  const source = new LogSource({}, 't', 'stdout', new AbortController().signal);
  const read = [];
  for await (const {bytes} of source.read({})) read.push(bytes);
  return read;
}

/** Returns the first log that depends on its chunks or is not plain text. */
async function fuzzLogs(rounds) {
  for (let round = 0; round < rounds; ++round) {
    const filler = 'x'.repeat(below(8) ? 0 : 16384 - below(3));
    const bytes = encode(filler + randomText());
    if (below(2)) bytes[below(bytes.length)] = below(256);
    const whole = linesOf([bytes]);
    const split = linesOf(await throughFrames(chunksOf(bytes)));
    if (JSON.stringify(whole) !== JSON.stringify(split) ||
        whole.some(({text}) => /(?!\t)[\p{Cc}\p{Cs}\u202e]/u.test(text))) {
      return {round, end: toBase64(bytes.subarray(filler.length))};
    }
  }
  return null;
}

const terminal = new window.Terminal({cols: 20, rows: 5});
fixTerminal(terminal);
terminal.open(document.body);

/** Writes to the terminal, and returns its rows joined by bars. */
function screenAfter(text) {
  terminal._core._inputHandler.parse(text);
  const {buffer, rows} = terminal._core;
  const row = (_, y) =>
      buffer.translateBufferLineToString(buffer.ybase + y, true).trimEnd();
  return Array.from({length: rows}, row).join('|');
}

/** Returns the first output from which a reset does not recover. */
function fuzzTerminal(rounds) {
  for (let round = 0; round < rounds; ++round) {
    const text = Array.from({length: 10}, randomText).join('');
    terminal._core._inputHandler.parse(text);
    if (screenAfter('\x18\x1bcok') !== 'ok||||') return text;
  }
  return null;
}

return {
  fuzzLogs,
  fuzzTerminal,
  screenAfter,
  lines: (...texts) => linesOf(texts.map(encode)),
};

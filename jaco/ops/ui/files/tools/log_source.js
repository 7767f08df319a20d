// Reads a task's log: first its end, then new output, and earlier output on
// demand. Byte offsets let it resume without losing or repeating a line.

import {ApiError, get, request} from '../core/api.js';

import {LineParser} from './ansi.js';
import {fromBase64} from './bytes.js';

/** @typedef {import('./ansi.js').Line} Line */

const TAIL_BYTES = 128 << 10;
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 5000;
// The server sends heartbeats, so a connection that is idle this long is dead.
const IDLE_MS_MAX = 20000;
const NEWLINE = 10;

/**
 * Yields the frames of a log response, which are concatenated JSON objects.
 * @param {string} path
 * @param {Record<string, any>} query
 * @param {AbortSignal} signal
 * @param {() => void} connected
 */
async function* readFrames(path, query, signal, connected) {
  const connection = new AbortController();
  const close = () => connection.abort();
  if (signal.aborted) close();
  signal.addEventListener('abort', close);
  let timer = setTimeout(close, IDLE_MS_MAX);
  try {
    const {body} = await request(path, {query, signal: connection.signal});
    connected();
    const reader = /** @type {ReadableStream} */ (body)
                       .pipeThrough(new TextDecoderStream())
                       .getReader();
    // Frames are not nested, but a task's name may contain a brace.
    const frame = /^\s*\{(?:[^"}]|"[^"\\]*(?:\\.[^"\\]*)*")*\}/;
    let text = '';
    for (let got = await reader.read(); !got.done; got = await reader.read()) {
      clearTimeout(timer);
      timer = setTimeout(close, IDLE_MS_MAX);
      text += got.value;
      if (!got.value.includes('}')) continue;
      for (let match = frame.exec(text); match; match = frame.exec(text)) {
        text = text.slice(match[0].length);
        yield JSON.parse(match[0]);
      }
    }
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', close);
    close();
  }
}

export class LogSource {
  /**
   * @param {any} alloc
   * @param {string} task
   * @param {string} type 'stdout' or 'stderr'.
   * @param {AbortSignal} signal
   */
  constructor(alloc, task, type, signal) {
    this.id = alloc.ID;
    this.query = {namespace: alloc.Namespace, task, type};
    this.signal = signal;
    this.parser = new LineParser();
    // The offsets of the bytes that have been read. `start` is 0 if the node
    // has no earlier bytes.
    this.start = 0;
    this.end = 0;
  }

  /**
   * Yields the chunks of one response with their offsets.
   * @param {Record<string, any>} query
   */
  async * read(query, connected = () => {}) {
    const frames = readFrames(
        `client/fs/logs/${this.id}`, {...this.query, ...query}, this.signal,
        connected);
    for await (const frame of frames) {
      if (frame.FileEvent === 'log broken off') {
        throw new Error('the node does not respond');
      }
      const bytes = fromBase64(frame.Data ?? '');
      if (bytes.length > 0) yield {bytes, offset: frame.Offset - bytes.length};
    }
  }

  async hasOutput() {
    for await (const {bytes} of this.read({origin: 'end', offset: 1})) {
      return bytes.length > 0;
    }
    return false;
  }

  /**
   * Returns the lines that a new chunk at the end of the log completes.
   * @param {{bytes: Uint8Array, offset: number}} chunk
   */
  take({bytes, offset}) {
    const previousEnd = this.end;
    this.end = offset + bytes.length;
    if (previousEnd === 0 && offset > 0) {
      const partial = bytes.subarray(0, -1).indexOf(NEWLINE) + 1;
      this.start = offset + partial;
      return this.parser.push(bytes.subarray(partial));
    }
    const gap = offset > previousEnd ?
        `\n[jaco: log rotation removed ${offset - previousEnd} bytes here]\n` :
        '';
    return this.parser.push(new TextEncoder().encode(gap))
        .concat(this.parser.push(bytes));
  }

  /**
   * Follows the log until the task has finished or access is denied.
   * @param {(lines: Line[], unfinished: Line[]) => void} received
   * @param {(state: string) => void} changed
   */
  async follow(received, changed) {
    let pause = RETRY_MS_MIN;
    // A stream can also end because its server stops. So the log is complete
    // only after a read that began when the task was dead.
    let dead = false;
    while (!this.signal.aborted) {
      const from = this.end > 0 ? {origin: 'start', offset: this.end} :
                                  {origin: 'end', offset: TAIL_BYTES};
      try {
        const chunks =
            this.read({...from, follow: 'true'}, () => changed('Live'));
        for await (const chunk of chunks) {
          pause = RETRY_MS_MIN;
          received(this.take(chunk), this.parser.unfinished());
        }
        if (dead) return changed('The task has finished');
        const {namespace, task} = this.query;
        const alloc = await get(`allocation/${this.id}`, {namespace});
        dead = alloc.TaskStates?.[task]?.State === 'dead';
        if (dead) continue;
      } catch (error) {
        if (error instanceof ApiError && [401, 403].includes(error.status)) {
          return changed(`Cannot read the log: ${error.message}`);
        }
        changed(`Reconnecting: ${/** @type {Error} */ (error).message}`);
      }
      await new Promise((resolve) => setTimeout(resolve, pause));
      pause = Math.min(2 * pause, RETRY_MS_MAX);
    }
  }

  /**
   * Returns the lines in up to `count` bytes before those that have been read.
   * @param {number} count
   */
  async readEarlier(count) {
    const from = Math.max(0, this.start - count);
    const parser = new LineParser();
    const batches = [];
    let start = 0;
    for await (const {bytes, offset} of this.read({offset: from})) {
      let wanted = bytes.subarray(0, Math.max(0, this.start - offset));
      if (offset === from && from > 0) {
        const partial = wanted.subarray(0, -1).indexOf(NEWLINE) + 1;
        start = from + partial;
        wanted = wanted.subarray(partial);
      }
      batches.push(parser.push(wanted));
      if (offset + bytes.length >= this.start) {
        this.start = start;
        return [...batches, parser.unfinished()].flat();
      }
    }
    throw new Error('the response is incomplete');
  }
}

// Runs a command or an action in a task, over Nomad's exec WebSocket protocol.

import {apiUrl, socketToken} from '../core/api.js';
import {h, loadVendor} from '../core/dom.js';
import {plain} from '../core/format.js';
import {button, toolbar} from '../core/widgets.js';

import {PALETTE} from './ansi.js';
import {fromBase64, toBase64} from './bytes.js';
import {fillWindow, textField, toggle, toolbarForm} from './controls.js';
import {fixTerminal} from './xterm_fixes.js';

const INPUT_CHUNK_BYTES = 32 << 10;
const SCROLLBACK_LINES = 5000;
const OUTPUT_CHUNK_CHARACTERS = 8 << 10;
const BACKLOG_CHARACTERS_MAX = 512 << 10;

// The keys that a phone's keyboard lacks.
const EXTRA_KEYS = {
  'Esc': '\x1b',
  'Tab': '\t',
  'Ctrl+C': '\x03',
  'Ctrl+D': '\x04',
  'Up': '\x1b[A',
};

/**
 * Splits a command at spaces outside quotes. Returns null if it is empty or a
 * quote is not closed.
 * @param {string} command
 */
function splitCommand(command) {
  const quoted = /"([^"]*)"|'([^']*)'/g;
  if (/["']/.test(command.replace(quoted, ''))) return null;
  const words = command.match(/(?:[^\s"']|"[^"]*"|'[^']*')+/g);
  return words && words.map((word) => word.replace(quoted, '$1$2'));
}

/**
 * Opens an xterm.js terminal that fills `screen`.
 * @param {HTMLElement} screen
 * @param {AbortSignal} signal
 */
function openTerminal(screen, signal) {
  const style = getComputedStyle(screen);
  const colour = (/** @type {string} */ name) =>
      style.getPropertyValue(`--console-${name}`).trim();
  const {Terminal} = /** @type {any} */ (window);
  const terminal = new Terminal({
    fontFamily: style.fontFamily,
    fontSize: 13,
    lineHeight: 1.15,
    scrollback: SCROLLBACK_LINES,
    experimentalCharAtlas: 'dynamic',
    theme: {...PALETTE, background: colour('bg'), foreground: colour('text')},
  });
  fixTerminal(terminal);
  terminal.open(screen);
  // As tab stops, these would hand the focus straight back to the terminal.
  for (const part of screen.querySelectorAll('.xterm, .xterm-viewport')) {
    part.setAttribute('tabindex', '-1');
  }
  // The browser handles Shift+Tab, so that the terminal is no keyboard trap,
  // and Ctrl+C while there is a selection to copy.
  terminal.attachCustomKeyEventHandler((/** @type {KeyboardEvent} */ event) => {
    if (event.shiftKey && event.key === 'Tab') return false;
    return !(event.ctrlKey && event.key === 'c' && terminal.hasSelection());
  });
  screen.addEventListener('copy', () => terminal.clearSelection());
  terminal.fit();
  const resizes =
      new ResizeObserver(() => screen.offsetWidth && terminal.fit());
  resizes.observe(screen);
  signal.addEventListener('abort', () => {
    resizes.disconnect();
    terminal.dispose();
  });
  return terminal;
}

/** Connects a terminal to one command at a time. */
class ExecClient {
  /**
   * @param {any} terminal
   * @param {(state: string) => void} changed
   */
  constructor(terminal, changed) {
    this.terminal = terminal;
    this.changed = changed;
    /** @type {WebSocket|null} */
    this.socket = null;
    /** @type {object[]} The messages that wait for the connection. */
    this.queue = [];
    this.backlog = '';
    terminal.on('data', (/** @type {string} */ text) => this.type(text));
    terminal.on('resize', () => this.sendSize());
  }

  /** @param {URL} url */
  connect(url) {
    url.protocol = url.protocol.replace('http', 'ws');
    const socket = this.socket = new WebSocket(url);
    const decoder = new TextDecoder();
    this.queue = [{version: 1, auth_token: socketToken()}];
    this.sendSize();
    socket.onclose = () => this.close('Cannot open a WebSocket to the server');
    socket.onopen = () => {
      this.queue.splice(0).forEach((message) => this.send(message));
      socket.onclose = ({reason}) =>
          this.close(reason || 'The connection to the server was lost');
      this.changed('Connected');
    };
    socket.onmessage = ({data}) => {
      const {stdout, stderr, error, exited, result} = JSON.parse(data);
      const output = fromBase64((stdout ?? stderr)?.data ?? '');
      this.print(decoder.decode(output, {stream: true}));
      if (error) this.close(`Failed: ${error}`);
      if (exited) this.close(`Exited with code ${result?.exit_code ?? 0}`);
    };
    this.backlog = '';
    this.terminal.reset();
    this.terminal.focus();
    this.changed('Connecting');
  }

  /**
   * Draws output in chunks, so that a flood does not block Ctrl+C. A WebSocket
   * has no backpressure, so the oldest output is dropped if drawing lags.
   * @param {string} text
   */
  print(text) {
    const draw = () => {
      this.terminal.write(this.backlog.slice(0, OUTPUT_CHUNK_CHARACTERS));
      this.backlog = this.backlog.slice(OUTPUT_CHUNK_CHARACTERS);
      if (this.backlog) setTimeout(draw);
    };
    if (!this.backlog) setTimeout(draw);
    this.backlog = (this.backlog + text).slice(-BACKLOG_CHARACTERS_MAX);
  }

  /**
   * Closes the connection, which kills the command.
   * @param {string} state
   */
  close(state) {
    if (!this.socket) return;
    this.socket.onclose = this.socket.onmessage = null;
    this.socket.close();
    this.socket = null;
    this.changed(state);
  }

  /** @param {object} message */
  send(message) {
    if (this.socket?.readyState === WebSocket.CONNECTING) {
      this.queue.push(message);
    } else {
      this.socket?.send(JSON.stringify(message));
    }
  }

  sendSize() {
    const {rows, cols} = this.terminal;
    this.send({tty_size: {height: rows, width: cols}});
  }

  /** @param {string} text */
  type(text) {
    const bytes = new TextEncoder().encode(text);
    for (let i = 0; i < bytes.length; i += INPUT_CHUNK_BYTES) {
      const data = toBase64(bytes.subarray(i, i + INPUT_CHUNK_BYTES));
      this.send({stdin: {data}});
    }
  }
}

/** @param {ExecClient} client */
function keyRow(client) {
  const {terminal} = client;
  const keys =
      Object.entries(EXTRA_KEYS).map(([name, text]) => button(name, () => {
                                       client.type(text);
                                       terminal.focus();
                                     }, {class: 'phone-only'}));
  return toolbar(
      keys,
      toggle(
          'Screen reader', false,
          (on) => {
            terminal.setOption('screenReaderMode', on);
            terminal.refresh(0, terminal.rows - 1);
          }),
      h('small', {}, 'Shift+Tab leaves the terminal. Sessions are audited.'));
}

/**
 * Shows the terminal. An action has been confirmed and starts at once. A
 * command waits for the user, so that following a link never runs anything.
 * @param {HTMLElement} root
 * @param {{alloc: any, task: string, action: string}} props
 * @param {AbortSignal} signal
 */
export async function mountTerminal(root, {alloc, task, action}, signal) {
  await Promise.all(['xterm.js', 'xterm.css'].map(loadVendor));
  if (signal.aborted) return;
  const query =
      {namespace: alloc.Namespace, task, tty: true, ws_handshake: true};
  const field =
      textField('Command', {value: '/bin/sh', hidden: Boolean(action)});
  const submit = h('button', {class: 'primary'}, 'Connect');
  const status = h('span', {role: 'status'}, 'Not connected');
  const screen = h('div', {class: 'terminal-screen'});
  const form = toolbarForm(() => {
    const words = splitCommand(field.value);
    if (client.socket) {
      client.close('Disconnected');
    } else if (!words) {
      status.textContent = 'Enter a command, and close all its quotes';
    } else {
      client.connect(apiUrl(
          `client/allocation/${alloc.ID}/exec`,
          {...query, command: JSON.stringify(words)}));
    }
  }, field, submit, status);
  const frame = h('div', {class: 'terminal-frame'}, screen);
  root.append(h('div', {class: 'tool'}, form, frame));
  fillWindow(frame, signal);
  const client = new ExecClient(openTerminal(screen, signal), (state) => {
    status.textContent = plain(action ? `Action ${action}: ${state}` : state);
    field.disabled = client.socket !== null;
    submit.textContent = client.socket ? 'Disconnect' : 'Connect';
    submit.hidden = Boolean(action) && !client.socket;
  });
  form.after(keyRow(client));
  signal.addEventListener('abort', () => client.close('Disconnected'));
  if (!action) return submit.focus();
  client.connect(apiUrl(
      `job/${encodeURIComponent(alloc.JobID)}/action`,
      {...query, action, allocID: alloc.ID}));
}

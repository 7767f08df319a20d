// Formats numbers, times and states for display.
'use strict';

/** @type {Record<string, string>} */
const MOODS = {
  healthy: 'good',
  running: 'good',
  ready: 'good',
  live: 'good',
  answers: 'good',
  successful: 'good',
  passing: 'good',
  paused: 'warn',
  behind: 'warn',
  pending: 'warn',
  draining: 'warn',
  ineligible: 'warn',
  queued: 'warn',
  down: 'bad',
  failed: 'bad',
  failing: 'bad',
  unhealthy: 'bad',
  lost: 'bad',
  offline: 'bad',
};

/**
 * Returns a status badge. The text carries the meaning, not the colour.
 * @param {string} state
 * @param {string} text
 */
function badge(state, text = state) {
  return h('span', {class: `badge ${MOODS[state] ?? ''}`}, text);
}

/** @param {number} bytes */
function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (; bytes >= 1024 && unit < units.length - 1; ++unit) bytes /= 1024;
  return `${bytes.toFixed(unit === 0 ? 0 : 1)} ${units[unit]}`;
}

/** @param {number} ms */
function duration(ms) {
  return ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/**
 * Returns a time element in the browser's time zone.
 * @param {string|number} when An RFC 3339 time or Unix nanoseconds.
 */
function moment(when) {
  const time = new Date(typeof when === 'number' ? when / 1e6 : when);
  return h('time', {datetime: time.toISOString()}, time.toLocaleString('sv'));
}

/**
 * Returns the parts of a message, with backquoted text as code elements.
 * @param {string} text
 */
function withCode(text) {
  return text.split('`').map(
      (part, i) => i % 2 === 0 ? part : h('code', {}, part));
}

/**
 * Returns `text` with control and bidirectional override characters escaped.
 * @param {string} text
 */
function plain(text) {
  return text.replace(
      /(?![\n\t])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu,
      (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

// Formats numbers, times and text for display.

import {h} from './dom.js';

/** @param {number} bytes */
export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (; bytes >= 1024 && unit < units.length - 1; ++unit) bytes /= 1024;
  return `${bytes.toFixed(unit === 0 ? 0 : 1)} ${units[unit]}`;
}

/** @param {number} ms */
export function duration(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60e3) return `${Number((ms / 1000).toFixed(1))} s`;
  if (ms < 7200e3) return `${Math.floor(ms / 60e3)} min`;
  const hours = Math.floor(ms / 3600e3);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

/** @param {string|number} when An RFC 3339 time or Unix nanoseconds. */
function dateOf(when) {
  return new Date(typeof when === 'number' ? when / 1e6 : when);
}

/**
 * Returns a time element in the browser's time zone.
 * @param {string|number} when An RFC 3339 time or Unix nanoseconds.
 */
export function moment(when) {
  const time = dateOf(when);
  if (!(time.getTime() > 0)) return h('time', {}, '–');
  return h('time', {datetime: time.toISOString()}, time.toLocaleString('sv'));
}

/**
 * Like `moment`, but relative to now, as in "5 min ago".
 * @param {string|number} when
 */
export function age(when) {
  const time = dateOf(when);
  if (!(time.getTime() > 0)) return moment(when);
  const seconds = Math.round((Date.now() - time.getTime()) / 1000);
  const span = duration(Math.abs(seconds) * 1000);
  const text = seconds > 0 ? `${span} ago` : `in ${span}`;
  return h(
      'time', {datetime: time.toISOString(), title: time.toLocaleString('sv')},
      Math.abs(seconds) < 3 ? 'just now' : text);
}

/**
 * @param {number} count
 * @param {string} noun
 */
export function counted(count, noun) {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/**
 * Returns the parts of a message, with backquoted text as code elements.
 * @param {string} text
 */
export function withCode(text) {
  return plain(text).split('`').map(
      (part, i) => i % 2 === 0 ? part : h('code', {}, part));
}

/**
 * Returns `text` with control and bidirectional override characters escaped.
 * @param {string} text
 */
export function plain(text) {
  return text.replace(
      /(?![\n\t])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu,
      (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** @param {unknown} error */
export function messageOf(error) {
  return plain(error instanceof Error ? error.message : String(error));
}

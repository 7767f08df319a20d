// Keeps parts of a page up to date, and marks them when that fails.

import {ApiError, request, sleep} from './api.js';
import {h, show} from './dom.js';
import {messageOf} from './format.js';
import {notice} from './widgets.js';

// Health produces no events, so everything is also polled at this interval.
const REFRESH_MS = 3000;
// The minimum interval between refreshes that events trigger.
const EVENTS_MS = 700;
// Automatic refreshes wait to keep this average rate, which spares the server.
const BYTES_PER_MS = 250;
const WAIT_MS_MAX = 60000;

// When the lists that were read so far would have been loaded at that rate.
let paidUntil = 0;
new PerformanceObserver((list) => {
  const now = performance.now();
  for (const entry of list.getEntries()) {
    const {name, decodedBodySize} =
        /** @type {PerformanceResourceTiming} */ (entry);
    if (!name.includes('?stale=') || name.includes('/event/stream')) continue;
    const due = Math.max(paidUntil, now) + decodedBodySize / BYTES_PER_MS;
    paidUntil = Math.min(due, now + WAIT_MS_MAX);
  }
}).observe({type: 'resource'});

const triggers = new EventTarget();

/** Reloads all live data now. */
export function refresh() {
  if (!document.hidden) triggers.dispatchEvent(new Event('refresh'));
}

function refreshWithinBudget() {
  if (paidUntil < performance.now() + REFRESH_MS) refresh();
}

/**
 * Calls `update` now and on every refresh, but never concurrently.
 * @param {() => Promise<void>} update
 * @param {AbortSignal} signal
 */
export function onRefresh(update, signal) {
  let busy = false;
  let again = false;
  const run = async () => {
    again = busy;
    if (busy || signal.aborted) return;
    busy = true;
    await update().finally(() => busy = false);
    if (again) setTimeout(run, EVENTS_MS);
  };
  triggers.addEventListener('refresh', run, {signal});
  return run();
}

/**
 * Returns a function whose concurrent callers share one call of `load`.
 * @template T
 * @param {() => Promise<T>} load
 */
export function shared(load) {
  /** @type {Promise<T>?} */
  let pending = null;
  return () => {
    pending = pending ?? load().finally(() => pending = null);
    return pending;
  };
}

/**
 * Returns whether repeating the request would give the same error.
 * @param {unknown} error
 */
export function isPermanent(error) {
  return !(error instanceof ApiError) || [400, 403, 404].includes(error.status);
}

/** @param {unknown} error */
export function errorNotice(error) {
  if (!(error instanceof ApiError)) console.error(error);
  const status = error instanceof ApiError ? error.status : 0;
  const title = {403: 'Not allowed', 404: 'Not found'}[status] ?? 'Cannot load';
  return notice(
      status === 403 ? 'info' : 'warn', h('b', {}, `${title}: `),
      messageOf(error));
}

/**
 * Appends an element to `parent` that shows the latest result of `load`. While
 * `load` fails temporarily, the old content stays and is marked as stale.
 * @template T
 * @param {HTMLElement} parent
 * @param {AbortSignal} signal
 * @param {() => Promise<T>} load
 * @param {(data: T, redraw: () => void) => import('./dom.js').Child} draw
 */
export function live(parent, signal, load, draw) {
  const warning = h('div', {class: 'stale-warning'});
  const content =
      h('div', {class: 'stack'}, h('p', {class: 'loading quiet'}, 'Loading…'));
  parent.append(warning, content);
  // A large page must not delay the updates of the next one.
  signal.addEventListener('abort', () => paidUntil = 0);
  let loaded = '';
  return onRefresh(async () => {
    try {
      const data = await load();
      if (signal.aborted) return;
      const redraw = () => show(content, draw(data, redraw));
      redraw();
      loaded = new Date().toLocaleTimeString('sv');
      show(warning);
    } catch (error) {
      if (isPermanent(error)) loaded = '';
      if (!loaded) show(content, errorNotice(error));
      show(
          warning,
          loaded &&
              notice(
                  'warn', `This data is from ${loaded}: ${messageOf(error)}`));
    }
  }, signal);
}

/**
 * Refreshes after events until the stream ends. Browsers allow six connections
 * to a server, so only the window that has the focus holds a stream.
 * @param {AbortSignal} signal
 */
async function followEvents(signal) {
  const stream = new AbortController();
  const stop = () => stream.abort();
  signal.addEventListener('abort', stop, {signal: stream.signal});
  window.addEventListener('blur', stop, {signal: stream.signal});
  try {
    const query = {stale: true, namespace: '*'};
    const {body} =
        await request('event/stream', {query, signal: stream.signal});
    const reader = /** @type {ReadableStream} */ (body).getReader();
    let due = 0;
    for (let piece; !(piece = await reader.read()).done;) {
      const now = performance.now();
      if (piece.value.length <= '{}\n'.length || now < due) continue;
      due = now + EVENTS_MS;
      setTimeout(refreshWithinBudget, EVENTS_MS);
    }
  } finally {
    stop();
  }
}

/**
 * Triggers refreshes until `signal` aborts.
 * @param {AbortSignal} signal
 */
export function keepRefreshing(signal) {
  const timer = setInterval(refreshWithinBudget, REFRESH_MS);
  signal.addEventListener('abort', () => clearInterval(timer));
  document.addEventListener('visibilitychange', refresh, {signal});
}

/**
 * Also refreshes after events, until `signal` aborts.
 * @param {AbortSignal} signal
 */
export async function keepFollowingEvents(signal) {
  for (; !signal.aborted; await sleep(REFRESH_MS)) {
    try {
      if (document.hasFocus()) await followEvents(signal);
    } catch (error) {
      if (error instanceof ApiError && isPermanent(error)) return;
    }
  }
}

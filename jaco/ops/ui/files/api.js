// Calls the API of the server that served the web UI.
'use strict';

const TOKEN = 'jaco-token';
const PATIENCE_MS = 8000;
// A list shows at most this many rows. A prefix search finds the others.
const ROWS = 200;

/** An error response from the server. */
class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} body
   */
  constructor(status, body) {
    let said = {code: '', message: body};
    try {
      said = JSON.parse(body);
    } catch (notJson) {
      said.message = `the server responded with status ${status}`;
    }
    super(said.message);
    this.code = said.code;
    this.badToken = ['token_invalid', 'token_revoked'].includes(said.code);
  }
}

/**
 * Sends a request. Omits `credentials`, because a 401 would otherwise open the
 * browser's login dialog. Unless `path` names a namespace, that of the current
 * view applies.
 * @param {string} path The path relative to /v1/.
 * @param {RequestInit} more
 */
async function send(path, more = {}) {
  const scope = `${path.includes('?') ? '&' : '?'}namespace=${
      encodeURIComponent(place().namespace)}`;
  const response = await fetch(`../v1/${path}${scope}`, {
    credentials: 'omit',
    headers: {
      'Accept': 'application/json',
      'Authorization': `Bearer ${sessionStorage.getItem(TOKEN)}`,
    },
    signal: timeout(PATIENCE_MS),
    ...more,
  });
  if (!response.ok) throw new Refusal(response.status, await response.text());
  return response;
}

/** @param {number} ms */
function timeout(ms) {
  const control = new AbortController();
  setTimeout(() => control.abort(), ms);
  return control.signal;
}

/**
 * @param {string} path
 * @param {object=} body If given, the request is a POST.
 * @return {Promise<any>}
 */
async function ask(path, body) {
  const more = body ? {method: 'POST', body: JSON.stringify(body)} : {};
  return (await send(path, more)).json();
}

/**
 * Returns one page of a Nomad list, from this server's local state.
 * @param {string} path
 * @param {string} prefix
 * @return {Promise<{rows: any[], more: Node}>}
 */
async function askList(path, prefix = '') {
  const response = await send(
      `${path}?stale&per_page=${ROWS}&prefix=${encodeURIComponent(prefix)}`);
  return {
    rows: await response.json(),
    more: moreRows(response.headers.has('X-Nomad-NextToken')),
  };
}

/** @param {boolean} more */
function moreRows(more) {
  return quiet(more ? `Showing the first ${ROWS}.` : '');
}

/**
 * Follows the event stream until `signal` or the server ends it.
 * @param {AbortSignal} signal
 * @param {(changed: boolean) => void} heard
 */
async function followEvents(signal, heard) {
  const response = await send('event/stream?stale&namespace=*', {signal});
  const reader = /** @type {ReadableStream} */ (response.body).getReader();
  for (let piece = await reader.read(); !piece.done;
       piece = await reader.read()) {
    heard(piece.value.length > '{}\n'.length);
  }
}

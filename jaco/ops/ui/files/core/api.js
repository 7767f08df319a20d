// Calls the API of the server that served the web UI. Paths are relative to
// /v1/. The token travels in a header and never in a cookie, so another site
// cannot make the browser send it.

import {queryText, ROOT, withRegion} from './location.js';

/** @typedef {import('./location.js').Query} Query */

export const TOKEN_KEY = 'jaco-token';
const READ_TIMEOUT_MS = 8000;
// Longer than the server waits for a write to commit.
const WRITE_TIMEOUT_MS = 20000;

/** An error response, or with status 0, the lack of any response. */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   * @param {string} code
   */
  constructor(status, message, code = '') {
    super(message);
    this.status = status;
    this.code = code;
    this.badToken = status === 401 || code.startsWith('token_');
  }
}

/** @param {Response} response */
async function errorOf(response) {
  const text = await response.text().catch(() => '');
  try {
    const {message, code} = JSON.parse(text);
    return new ApiError(response.status, message ?? text, `${code}`);
  } catch (notJson) {
    const isText = response.headers.get('Content-Type')?.includes('text/plain');
    return new ApiError(
        response.status,
        isText ? text : `the server responded with status ${response.status}`);
  }
}

/** Returns the secret that requests are sent with, or ''. */
export function socketToken() {
  return sessionStorage.getItem(TOKEN_KEY) ?? localStorage.getItem(TOKEN_KEY) ??
      '';
}

/**
 * @param {string} path
 * @param {Query} query
 */
export function apiUrl(path, query = {}) {
  const search = queryText(withRegion(query));
  return new URL(`${location.origin}${ROOT}../v1/${path}${search}`);
}

/** @param {number} ms */
export function timeout(ms) {
  const control = new AbortController();
  setTimeout(() => control.abort(), ms);
  return control.signal;
}

/** @param {number} ms */
export function sleep(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/**
 * @typedef {{method?: string, query?: Query, body?: any, signal?: AbortSignal,
 *     token?: string}} Options
 */

/**
 * @param {string} path
 * @param {Options} options
 */
async function requestOnce(path, options) {
  const {method = 'GET', query, body, signal, token = socketToken()} = options;
  // Cookies and the Authorization header are left to a reverse proxy's login.
  const headers =
      new Headers({'Accept': 'application/json', 'X-Nomad-Token': token});
  if (body) headers.set('Content-Type', 'application/json');
  let response;
  try {
    response = await fetch(apiUrl(path, query).href, {
      method,
      headers,
      body: JSON.stringify(body),
      cache: 'no-store',
      signal: signal ??
          timeout(method === 'GET' ? READ_TIMEOUT_MS : WRITE_TIMEOUT_MS),
    });
  } catch (error) {
    if (signal?.aborted) throw error;
    const doubt =
        ['PUT', 'DELETE'].includes(method) ? ', so the outcome is unknown' : '';
    throw new ApiError(0, `the server does not respond${doubt}`);
  }
  if (response.ok) return response;
  throw await errorOf(response);
}

/** @type {() => string[]} */
let otherRegions = () => [];

/**
 * Sets the function that returns the regions, besides the server's own, that
 * requests may end up in.
 * @param {() => string[]} regions
 */
export function setOtherRegions(regions) {
  otherRegions = regions;
}

/**
 * Makes the session work in `region` for some minutes.
 * @param {string} region
 */
export function shareSession(region) {
  const path = `federation/session/${encodeURIComponent(region)}`;
  return request(path, {method: 'POST', query: {region: ''}});
}

/**
 * Sends a request, which times out unless it has a `signal`.
 * @param {string} path
 * @param {Options} options
 * @return {Promise<Response>}
 */
export async function request(path, options = {}) {
  const token = options.token ?? socketToken();
  try {
    return await requestOnce(path, options);
  } catch (error) {
    const refused = error instanceof ApiError && error.status === 401;
    if (!refused || !token || token !== socketToken()) throw error;
    if (options.query?.region !== '' && otherRegions().length > 0) {
      return requestInOtherRegion(path, options);
    }
    // After a 401, a browser forgets the password of a reverse proxy, so no
    // later request may get through to report the same.
    window.dispatchEvent(new ErrorEvent('tokenrefused', {error}));
    throw error;
  }
}

/**
 * Repeats a request that a region has refused, perhaps because it does not know
 * the session yet. Only the server's own region can sign the user out.
 * @param {string} path
 * @param {Options} options
 */
async function requestInOtherRegion(path, options) {
  let message = '';
  for (const region of otherRegions()) {
    await shareSession(region);
    try {
      return await requestOnce(path, options);
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 401) throw error;
      message = error.message;
    }
  }
  throw new ApiError(403, `another region refuses your token: ${message}`);
}

/**
 * @param {string} method
 * @param {string} path
 * @param {any} body
 * @param {Query} query
 * @return {Promise<any>}
 */
export async function send(method, path, body = undefined, query = {}) {
  const response = await request(path, {method, body, query});
  const text = await response.text().catch(() => {
    throw new ApiError(0, 'the response was interrupted');
  });
  return text ? JSON.parse(text) : null;
}

/**
 * @param {string} path
 * @param {Query} query
 */
export function get(path, query = {}) {
  return send('GET', path, undefined, query);
}

/**
 * Like `get`, but reads this server's own state, which works without a leader.
 * @param {string} path
 * @param {Query} query
 */
export function read(path, query = {}) {
  return get(path, {stale: true, ...query});
}

/**
 * Returns the result, or null if it does not exist or may not be read.
 * @param {Promise<any>} reading
 */
export function optional(reading) {
  return reading.catch((error) => {
    if ([403, 404].includes(error.status) && !error.badToken) return null;
    throw error;
  });
}

/**
 * Calls `update` now, and then every `ms` while the page is visible.
 * @param {() => Promise<any>} update
 * @param {number} ms
 * @param {AbortSignal} signal
 */
export async function poll(update, ms, signal) {
  for (let first = true; !signal.aborted; first = false) {
    if (first || !document.hidden) await update();
    await sleep(ms);
  }
}

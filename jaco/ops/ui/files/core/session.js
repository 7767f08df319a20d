// Signing in and out, and what the user may do. Permissions only decide which
// controls are shown; the server checks every request.

import {read, request, send, setOtherRegions, shareSession, timeout, TOKEN_KEY} from './api.js';
import {refresh} from './live.js';
import {REGION} from './location.js';

const SESSION_TIMEOUT_MS = 3000;
const PERMISSIONS_MAX_AGE_MS = 60e3;
// How often a cluster without other regions is asked whether it has any.
const FEDERATION_MAX_AGE_MS = 60e3;
// Another region keeps its copy of the session for 10 minutes.
const SHARE_INTERVAL_MS = 180e3;
// Sessions belong to the region of the server.
const HOME = {
  region: ''
};

/** @type {{Identity: string, Operator: boolean, Capabilities: string[]}?} */
let user = null;
/** @type {Map<string, {names: string[], at: number, done: Promise<void>}>} */
const scopes = new Map();

/** @type {{region: string, regions: any[]}} */
let known = {region: '', regions: []};
let knownAt = 0;
let sharedAt = 0;

/** Returns the server's region, and all regions with their status. */
export function federation() {
  return known;
}

export async function loadFederation() {
  known = await read('federation', HOME);
  knownAt = Date.now();
  return known;
}

// A region passes some changes on to its authoritative region.
setOtherRegions(() => {
  const shown = REGION || known.region;
  const authority =
      known.regions.find(({name}) => name === shown)?.authoritative_region;
  return [...new Set([shown, authority])].filter(
      (name) => name && name !== known.region);
});

async function keepSessionInRegion() {
  if (!REGION || Date.now() - sharedAt < SHARE_INTERVAL_MS) return;
  await shareSession(REGION).then(() => sharedAt = Date.now());
}

// Pages do not refresh while they are hidden, but a terminal must stay open.
setInterval(() => user && keepSessionInRegion().catch(() => {}), 60e3);

export function identity() {
  return user?.Identity ?? '';
}

/** Reads who is signed in. Fails if the token is no longer valid. */
export async function loadUser() {
  if (known.regions.length > 1 ||
      Date.now() - knownAt > FEDERATION_MAX_AGE_MS) {
    await loadFederation();
  }
  await keepSessionInRegion();
  user = await read('acl/permissions', {namespace: '*'});
}

/**
 * Reads the capabilities for a job or namespace, unless they are known.
 * @param {string} namespace
 * @param {string} job
 */
export async function loadPermissions(namespace, job = '') {
  if (user?.Operator) return;
  const key = `${namespace}/${job}`;
  const scope = scopes.get(key) ?? {names: [], at: 0, done: Promise.resolve()};
  if (Date.now() - scope.at > PERMISSIONS_MAX_AGE_MS) {
    scope.at = Date.now();
    scope.done = read('acl/permissions', {namespace, job})
                     .then(
                         ({Capabilities}) => {
                           scope.names = Capabilities;
                           refresh();
                         },
                         () => {
                           scope.at = 0;
                         });
    scopes.set(key, scope);
  }
  await scope.done;
}

/**
 * Returns whether the user has a capability, by default for any job. While the
 * answer is being read, returns false, and then refreshes the page.
 * @param {string} capability
 * @param {string} namespace
 * @param {string} job
 */
export function can(capability, namespace = '*', job = '') {
  if (capability === 'operator') return Boolean(user?.Operator);
  if (!user?.Capabilities.includes(capability)) return false;
  if (user.Operator || namespace === '*') return true;
  loadPermissions(namespace, job);
  return Boolean(scopes.get(`${namespace}/${job}`)?.names.includes(capability));
}

/**
 * Exchanges a one-time token for a session, which all tabs share.
 * @param {string} secret
 */
export async function redeem(secret) {
  const response = await request('acl/token/onetime/exchange', {
    method: 'POST',
    body: {OneTimeSecretID: secret},
    token: '',
    query: HOME
  });
  localStorage.setItem(TOKEN_KEY, (await response.json()).Token.SecretID);
  sessionStorage.removeItem(TOKEN_KEY);
}

/**
 * Starts a session, so that the browser need not store `token`. If the cluster
 * cannot start one, as without a leader, keeps `token` for this tab only.
 * @param {string} token
 */
export async function signIn(token) {
  await request('acl/permissions', {token, query: {stale: true, ...HOME}});
  try {
    const response = await request('acl/token/onetime', {
      method: 'POST',
      token,
      query: HOME,
      signal: timeout(SESSION_TIMEOUT_MS)
    });
    await redeem((await response.json()).OneTimeToken.OneTimeSecretID);
  } catch (noSession) {
    sessionStorage.setItem(TOKEN_KEY, token);
  }
}

export function forgetSession() {
  sessionStorage.removeItem(TOKEN_KEY);
  localStorage.removeItem(TOKEN_KEY);
  user = null;
  sharedAt = 0;
  scopes.clear();
}

/** Ends the session in this browser and, if it responds, in the cluster. */
export async function signOut() {
  const ended = send('DELETE', 'acl/session', undefined, HOME).catch(() => {});
  forgetSession();
  await ended;
}

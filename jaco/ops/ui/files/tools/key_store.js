// Reads the key store for the key browser. Keys are bytes, represented here as
// strings with one character per byte. Only `readValue` fetches a value.

import {ApiError, send} from '../core/api.js';

import {fromBase64} from './bytes.js';

const PAGE_ROWS = 50;
const HISTORY_ROWS = 20;

/**
 * A key or a folder. `remaining` counts the keys from this entry to the end of
 * the prefix, and `kv` is null for a folder.
 * @typedef {{key: string, kv: any, remaining: number}} Entry
 */

/**
 * Reads from this server's replica, which also works without a leader.
 * @param {string} key
 * @param {object} options
 */
function range(key, options) {
  return send('POST', 'etcd/kv/range', {
    key: btoa(key || '\0'),
    serializable: true,
    keys_only: true,
    ...options
  });
}

/**
 * Returns the first key after all keys with `prefix`, or etcd's "no end".
 * @param {string} prefix
 */
function prefixEnd(prefix) {
  const stem = prefix.replace(/\xff+$/, '');
  if (!stem) return '\0';
  return stem.slice(0, -1) +
      String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1);
}

/**
 * Returns the number of keys with `prefix`, and the store's revision.
 * @param {string} prefix
 */
export async function countKeys(prefix) {
  const {count, header} = await range(
      prefix, {range_end: btoa(prefixEnd(prefix)), count_only: true});
  return {total: Number(count ?? 0), revision: String(header.revision)};
}

/**
 * Returns one page of entries and the first entry of the next page. A folder
 * costs at most one request whatever its size, because the next request starts
 * after it. Its size is the difference of the counts in the responses.
 * @param {{prefix: string, from: string, flat: boolean, revision: string}} page
 * @return {Promise<{entries: Entry[], next?: Entry}>}
 */
export async function listKeys({prefix, from, flat, revision}) {
  const options = {range_end: btoa(prefixEnd(prefix)), revision};
  /** @type {Entry[]} */
  const entries = [];
  let cursor = from > prefix ? from : prefix;
  while (entries.length <= PAGE_ROWS) {
    const {kvs = [], count, more} =
        await range(cursor, {...options, limit: PAGE_ROWS + 1});
    for (const [i, kv] of kvs.entries()) {
      const whole = atob(kv.key);
      if (whole < cursor) continue;
      const slash = flat ? -1 : whole.indexOf('/', prefix.length);
      const key = slash < 0 ? whole : whole.slice(0, slash + 1);
      entries.push({key, kv: slash < 0 ? kv : null, remaining: count - i});
      cursor = slash < 0 ? `${key}\0` : prefixEnd(key);
    }
    if (!more) break;
  }
  return {entries: entries.slice(0, PAGE_ROWS), next: entries[PAGE_ROWS]};
}

/**
 * Returns one page of a key's versions, newest first, and the revision at which
 * the next page starts. Each version has a `readAt` revision, because its own
 * may have been compacted.
 * @param {string} key
 * @param {string} revision Empty for the current revision.
 */
export async function readHistory(key, revision) {
  /** @type {any[]} */
  const versions = [];
  try {
    do {
      const {kvs, header} = await range(key, {revision: revision || '0'});
      const kv = kvs?.[0];
      if (kv) versions.push({...kv, readAt: revision || header.revision});
      revision =
          kv?.version > 1 ? String(BigInt(kv.mod_revision) - BigInt(1)) : '';
    } while (revision && versions.length < HISTORY_ROWS);
  } catch (error) {
    if (!(error instanceof ApiError && error.message.includes('compacted'))) {
      throw error;
    }
    return {versions, next: '', compacted: true};
  }
  return {versions, next: revision, compacted: false};
}

/**
 * @param {string} key
 * @param {string} revision
 */
export async function readValue(key, revision) {
  const {kvs} = await range(key, {revision, keys_only: false});
  return fromBase64(kvs?.[0].value ?? '');
}

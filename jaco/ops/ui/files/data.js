// The views of keys and variables. Keys are bytes, represented here as strings
// with one character per byte.
'use strict';

const VALUE_CHARACTERS = 65536;

/** @param {string} text */
function bytesOf(text) {
  return String.fromCharCode(...new TextEncoder().encode(text));
}

/**
 * Decodes `base64` for display. Invalid UTF-8 is shown as escapes.
 * @param {string} base64
 */
function textOf(base64 = '') {
  const bytes = atob(base64);
  try {
    const decoder = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});
    return plain(
        decoder.decode(Uint8Array.from(bytes, (c) => c.charCodeAt(0))));
  } catch (notText) {
    return bytes.replace(
        /[^ -~]/g,
        (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`);
  }
}

/**
 * Returns the key range of `prefix`. UTF-8 never contains the byte 0xff, so the
 * last byte can always be incremented.
 * @param {string} prefix
 */
function rangeOf(prefix) {
  const key = bytesOf(prefix);
  if (key === '') return {key: btoa('\0'), range_end: btoa('\0')};
  const next = String.fromCharCode(key.charCodeAt(key.length - 1) + 1);
  return {key: btoa(key), range_end: btoa(key.slice(0, -1) + next)};
}

/** @param {string} prefix */
async function keysView(prefix) {
  const head = [h('h1', {}, 'Keys'), finder('keys', prefix)];
  let found;
  try {
    found = await ask(
        'etcd/kv/range',
        {...rangeOf(prefix), limit: ROWS, keys_only: true, serializable: true});
  } catch (error) {
    if (!(error instanceof Refusal) || error.badToken) throw error;
    return [...head, quiet(`Cannot read the keys: ${error.message}`)];
  }
  /** @type {any[]} */
  const keys = found.kvs ?? [];
  const rows = keys.map(
      (one) =>
          [link('key', one.key, textOf(one.key)), one.mod_revision, one.version,
           one.lease ?? '–']);
  return [
    ...head,
    table(
        ['Key', 'Revision', 'Version', 'Lease'], rows,
        'There are no such keys.'),
    quiet(found.more ? `Showing the first ${ROWS} of ${found.count}.` : ''),
  ];
}

/** @param {string} key The key in base64. */
async function keyView(key) {
  const one = (await ask('etcd/kv/range', {key, serializable: true})).kvs?.[0];
  const title = h('h1', {}, `Key ${textOf(key)}`);
  if (!one) return [title, quiet('There is no such key.')];
  const value = textOf(one.value);
  return [
    title,
    facts({
      'Changed at revision': one.mod_revision,
      'Created at revision': one.create_revision,
      'Version': one.version,
      'Size': size(atob(one.value ?? '').length),
    }),
    h('pre', {}, value.slice(0, VALUE_CHARACTERS)),
    quiet(value.length > VALUE_CHARACTERS ? 'The value is truncated.' : ''),
  ];
}

/** @param {string} prefix */
async function variablesView(prefix) {
  const found = await askList('vars', prefix);
  const rows = found.rows.map(
      (one) =>
          [qualified(one.Path, one.Namespace), one.ModifyIndex,
           moment(one.ModifyTime)]);
  return [
    h('h1', {}, 'Variables'),
    finder('variables', prefix),
    table(['Path', 'Index', 'Changed'], rows, 'There are no such variables.'),
    found.more,
    h('p', {class: 'quiet'},
      ...withCode(
          'Items are secret and not shown here. Use `jaco var get PATH`.')),
  ];
}

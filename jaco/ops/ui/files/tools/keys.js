// The key browser: keys by prefix, and the history of one key.

import {poll} from '../core/api.js';
import {h, show} from '../core/dom.js';
import {plain, size} from '../core/format.js';
import {navigate, setQuery} from '../core/location.js';
import {button, card, heading, link, quiet, table} from '../core/widgets.js';

import * as bytes from './bytes.js';
import * as controls from './controls.js';
import {countKeys, listKeys, readHistory, readValue} from './key_store.js';

const REFRESH_MS = 5000;

/**
 * Returns a key as text, with \xNN for bytes that cannot be shown or typed.
 * @param {string} key
 */
function formatKey(key) {
  const escaped = (/** @type {string} */ c) =>
      `\\x${bytes.hex(c.charCodeAt(0))}`;
  const safe = key.replace(/[^ -~\x80-\xff]|\\(?=x[0-9a-f]{2})/g, escaped);
  const text = bytes.decodeUtf8(bytes.fromBase64(btoa(safe)));
  return text !== null && text === plain(text) ?
      text :
      safe.replace(/[^ -~]/g, escaped);
}

/**
 * Reverses `formatKey`.
 * @param {string} text
 */
function parseKey(text) {
  return atob(bytes.toBase64(new TextEncoder().encode(text)))
      .replace(
          /\\x([0-9a-f]{2})/g,
          (_, code) => String.fromCharCode(parseInt(code, 16)));
}

/**
 * @param {string} prefix
 * @param {string} name
 */
function folderLink(prefix, name) {
  return link('keys', formatKey(name), {prefix: formatKey(prefix)});
}

/**
 * Returns the lease in hexadecimal, as `jaco kv lease` and etcdctl print it.
 * @param {any} kv
 */
function leaseOf(kv) {
  return kv.lease ? BigInt(kv.lease).toString(16) : '';
}

/**
 * @param {Awaited<ReturnType<typeof listKeys>>} page
 * @param {string} prefix
 */
function keyTable({entries, next}, prefix) {
  const rows = entries.map(({key, kv, remaining}, i) => {
    const name = key.slice(prefix.lastIndexOf('/') + 1) || key;
    if (kv) {
      const target = link('keys', formatKey(name), {key: kv.key});
      return [target, '', kv.mod_revision, kv.version, leaseOf(kv)];
    }
    const count = remaining - ((entries[i + 1] ?? next)?.remaining ?? 0);
    return [folderLink(key, name), controls.counted(count, 'key'), '', '', ''];
  });
  return table(
      ['Key', 'Contains', 'Revision', 'Version', 'Lease'], rows,
      prefix ? 'No key has this prefix.' : 'There are no keys.');
}

/**
 * @param {Awaited<ReturnType<typeof listKeys>>} page
 * @param {number} total
 */
function pageSummary({entries, next}, total) {
  if (entries.length === 0) return '';
  const first = controls.grouped(total - entries[0].remaining + 1);
  const last = controls.grouped(total - (next?.remaining ?? 0));
  return `${first} to ${last} of ${controls.counted(total, 'key')}`;
}

/**
 * @param {string} prefix
 * @param {boolean} flat
 */
function prefixForm(prefix, flat) {
  const field = controls.textField(
      'Key prefix', {type: 'search', value: formatKey(prefix)});
  const go = (/** @type {boolean} */ folders) =>
      navigate('keys', {prefix: field.value, ...(folders ? {} : {flat: '1'})});
  return controls.toolbarForm(
      () => go(!flat), field, h('button', {}, 'List'),
      controls.toggle('Folders', !flat, go));
}

/**
 * @param {HTMLElement} root
 * @param {URLSearchParams} query
 * @param {AbortSignal} signal
 */
function mountList(root, query, signal) {
  const prefix = parseKey(query.get('prefix') ?? '');
  const flat = Boolean(query.get('flat'));
  const problem = h('div', {});
  const list = h('div', {});
  let shown = '';
  const load = () => controls.attempt(problem, 'list the keys', async () => {
    const {cursor} = pager;
    const {total, revision} = await countKeys(prefix);
    if (shown === revision) return;
    const page =
        await listKeys({prefix, from: parseKey(cursor), flat, revision});
    if (cursor !== pager.cursor) return;
    // eslint-disable-next-line require-atomic-updates
    shown = revision;
    show(list, keyTable(page, prefix));
    pager.update(formatKey(page.next?.key ?? ''), pageSummary(page, total));
  });
  const pager = new controls.Pager(query.get('from') ?? '', () => {
    setQuery({from: pager.cursor});
    shown = '';
    load();
  });
  root.append(
      heading('Keys'), prefixForm(prefix, flat),
      prefix && controls.pathLinks('All keys', prefix, folderLink), problem,
      card('', pager.element, list));
  poll(load, REFRESH_MS, signal);
}

/** Shows one version of a key's value, once the user asks for it. */
class ValuePanel {
  /** @param {string} key */
  constructor(key) {
    this.key = key;
    this.problem = h('div', {});
    this.content = h('div', {class: 'hidden-value', tabindex: -1});
    this.element = card('Value', this.problem, this.content);
    this.hide();
  }

  hide() {
    this.content.replaceChildren(
        quiet('Values can be secret, so they are fetched only on request.'),
        button('Show value', () => this.reveal('0', 'Latest version')));
  }

  /**
   * @param {string} revision
   * @param {string} title
   */
  async reveal(revision, title) {
    await controls.attempt(this.problem, 'read the value', async () => {
      const value = await readValue(this.key, revision);
      const name = formatKey(this.key).split('/').pop() || 'value';
      this.content.replaceChildren(
          h('div', {class: 'toolbar tool-pager'},
            h('span', {}, `${title}, ${size(value.length)}`),
            button(
                'Hide',
                () => {
                  this.hide();
                  this.content.focus();
                }),
            button('Download', () => bytes.saveAs(name, [value]))),
          bytes.preview(value));
    });
    this.content.focus();
  }
}

/**
 * @param {HTMLElement} root
 * @param {string} key
 * @param {AbortSignal} signal
 */
function mountKey(root, key, signal) {
  const value = new ValuePanel(key);
  const problem = h('div', {});
  const list = h('div', {});
  const row = (/** @type {any} */ kv) =>
      [kv.version, kv.mod_revision, leaseOf(kv),
       button(
           `Show version ${kv.version}`,
           () => value.reveal(kv.readAt, `Version ${kv.version}`))];
  const load = () => controls.attempt(problem, 'read the key', async () => {
    const {cursor} = pager;
    const {versions, next, compacted} = await readHistory(key, cursor);
    if (cursor !== pager.cursor) return;
    value.element.hidden = !cursor && versions.length === 0;
    show(
        list,
        table(
            ['Version', 'Revision', 'Lease', 'Value'], versions.map(row),
            cursor ? '' : 'This key does not exist.'),
        compacted && quiet('Older versions have been compacted.'));
    const created = versions[0]?.create_revision;
    pager.update(next, created ? `Created at revision ${created}` : '');
  });
  const pager = new controls.Pager('', () => void load());
  root.append(
      controls.pathLinks('All keys', key, folderLink), heading(formatKey(key)),
      problem, value.element, card('History', pager.element, list));
  poll(load, REFRESH_MS, signal);
}

/**
 * @param {HTMLElement} root
 * @param {{query: URLSearchParams}} props
 * @param {AbortSignal} signal
 */
export function mountKeys(root, {query}, signal) {
  const key = query.get('key');
  const page = root.appendChild(h('div', {class: 'tool'}));
  if (key) {
    mountKey(page, atob(key), signal);
  } else {
    mountList(page, query, signal);
  }
}

// The browser for the files in an allocation's directory.

import {request} from '../core/api.js';
import {h, show} from '../core/dom.js';
import {moment, plain, size} from '../core/format.js';
import {button, card, link, notice, quiet, table} from '../core/widgets.js';

import {preview, saveAs, TEXT_BYTES_MAX} from './bytes.js';
import {attempt, Pager, pathLinks, textField, toolbarForm} from './controls.js';

const PAGE_ROWS = 200;
// A download passes through the browser's memory.
const DOWNLOAD_BYTES_MAX = 256 << 20;

/**
 * Calls one of the /v1/client/fs routes for the current path.
 * @typedef {(verb: string, query?: object) => Promise<Response>} Read
 */

/**
 * @param {Read} read
 * @param {(name: string, text: string) => Node} linkTo
 */
async function directoryView(read, linkTo) {
  const response = await read('ls');
  /** @type {any[]} */
  const entries = await response.json();
  entries.sort((a, b) => b.IsDir - a.IsDir);
  const row = (/** @type {any} */ entry) => [
      [
        linkTo(entry.Name, entry.IsDir ? `${entry.Name}/` : entry.Name),
        entry.Link && plain(` → ${entry.Link}`)
      ],
      entry.IsDir ? '' : size(entry.Size),
      moment(entry.ModTime),
      h('span', {class: 'mono'}, entry.FileMode),
  ];
  const list = h('div', {});
  const draw = () => {
    const text = field.value.toLowerCase();
    const found = entries.filter(({Name}) => Name.toLowerCase().includes(text));
    const start = Number(pager.cursor);
    const end = Math.min(start + PAGE_ROWS, found.length);
    show(
        list,
        table(
            ['Name', 'Size', 'Modified', 'Mode'],
            found.slice(start, end).map(row),
            text ? 'No name matches the filter.' : 'This directory is empty.'));
    pager.update(
        end < found.length ? String(end) : '',
        end > 0 ? `${start + 1} to ${end} of ${found.length}` : '');
  };
  const pager = new Pager('', draw);
  const field = textField(
      'Filter by name', {type: 'search', oninput: () => pager.rewind()});
  draw();
  return card(
      '', toolbarForm(draw, field, pager.element),
      response.headers.has('X-Jaco-Truncated') &&
          notice('warn', `Only ${entries.length} of the entries are listed.`),
      list);
}

/**
 * Returns a view of up to TEXT_BYTES_MAX bytes of a file.
 * @param {Read} read
 * @param {any} file
 * @param {boolean} atEnd
 */
async function filePart(read, file, atEnd) {
  const offset = atEnd ? Math.max(0, file.Size - TEXT_BYTES_MAX) : 0;
  const response = await read('readat', {offset, limit: TEXT_BYTES_MAX});
  const bytes = new Uint8Array(await response.arrayBuffer());
  if (offset === 0) return [preview(bytes, Math.max(file.Size, bytes.length))];
  // The offset can be inside a UTF-8 character.
  const start = bytes.subarray(0, 4).findIndex((byte) => byte >> 6 !== 2);
  return [
    preview(bytes.subarray(Math.max(0, start))),
    quiet(`Showing the last ${size(bytes.length)} of ${size(file.Size)}.`),
  ];
}

/**
 * @param {Read} read
 * @param {any} file
 */
function fileView(read, file) {
  const problem = h('div', {});
  const about = h('span', {class: 'quiet'});
  const content = h('div', {});
  const load = (/** @type {boolean} */ atEnd) =>
      attempt(problem, 'read the file', async () => {
        file = await (await read('stat')).json();
        content.replaceChildren(...await filePart(read, file, atEnd));
        show(about, `${size(file.Size)}, modified `, moment(file.ModTime));
        const text = content.querySelector('pre');
        if (text && atEnd) text.scrollTop = text.scrollHeight;
      });
  const download = () => attempt(problem, 'download the file', async () => {
    if (file.Size > DOWNLOAD_BYTES_MAX) {
      throw new Error(
          `it exceeds ${size(DOWNLOAD_BYTES_MAX)}; use jaco alloc fs`);
    }
    saveAs(file.Name, [await (await read('cat')).blob()]);
  });
  load(false);
  return card(
      plain(file.Name),
      h('div', {class: 'toolbar tool-pager'}, about,
        button('Beginning', () => load(false)),
        file.ContentType.startsWith('text/') && button('End', () => load(true)),
        button('Download', download)),
      problem, content);
}

/**
 * @param {HTMLElement} root
 * @param {{alloc: any, path: string}} props
 * @param {AbortSignal} signal
 */
export async function mountFiles(root, {alloc, path}, signal) {
  const relative = path.split('/').filter(Boolean).join('/');
  /** @type {Read} */
  const read = (verb, more) => request(`client/fs/${verb}/${alloc.ID}`, {
    query: {namespace: alloc.Namespace, path: `/${relative}`, ...more},
    signal,
  });
  /** @type {(to: string, text: string) => Node} */
  const linkTo = (to, text) =>
      link(`allocations/${alloc.ID}/fs`, text, {path: `/${to}`});
  const parents = pathLinks('All files', relative, linkTo);
  const problem = h('div', {});
  root.append(h('div', {class: 'tool'}, parents, problem));
  await attempt(problem, `open /${relative}`, async () => {
    const file = await (await read('stat')).json();
    if (!file.IsDir) return problem.after(fileView(read, file));
    const folder = relative && `${relative}/`;
    parents.replaceWith(pathLinks('All files', folder, linkTo));
    problem.after(
        await directoryView(read, (name, text) => linkTo(folder + name, text)));
  });
}

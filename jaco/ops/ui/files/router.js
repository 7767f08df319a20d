// Maps addresses to pages. The paths are those of Nomad's web UI.

import {ApiError} from './core/api.js';
import {byId, h} from './core/dom.js';
import {errorNotice, isPermanent} from './core/live.js';
import {currentQuery, href, jobPath, ROOT} from './core/location.js';
import {administrationPage} from './pages/administration.js';
import {allocationPage} from './pages/allocation.js';
import {evaluationsPage} from './pages/deployments.js';
import {editorPage} from './pages/editor.js';
import {jobPage} from './pages/job.js';
import {jobsPage} from './pages/jobs.js';
import {nodePage, nodesPage} from './pages/nodes.js';
import {overviewPage} from './pages/overview.js';
import {regionsPage} from './pages/regions.js';
import {serverLogPage, serversPage, timelinePage} from './pages/servers.js';
import {ingressPage, servicePage, servicesPage} from './pages/services.js';
import {topologyPage} from './pages/topology.js';
import {volumePage, volumesPage} from './pages/volumes.js';
import {mountKeys} from './tools/keys.js';
import {mountVariables} from './tools/variables.js';

const RETRY_MS = 3000;

/**
 * @typedef {object} Place The parts of /ui/SECTION/ID@NAMESPACE/TAB?QUERY.
 * @property {string} section
 * @property {string} id
 * @property {string} namespace
 * @property {string} tab
 * @property {URLSearchParams} query
 */
/**
 * Fills `root`, and keeps it up to date until `signal` aborts.
 * @typedef {(root: HTMLElement, place: Place, signal: AbortSignal) => any} Page
 */

/** @type {[RegExp, Page][]} The first match applies. */
const PAGES = [
  [/^$/, overviewPage],
  [/^(jobs|stacks)$/, jobsPage],
  [/^(jobs|stacks)\/(run|.+@[^/]+\/edit)$/, editorPage],
  [/^jobs\//, jobPage],
  [/^allocations\//, allocationPage],
  [/^clients$/, nodesPage],
  [/^clients\//, nodePage],
  [/^servers(\/|$)/, serversPage],
  [/^regions$/, regionsPage],
  [/^services$/, servicesPage],
  [/^services\//, servicePage],
  [/^evaluations$/, evaluationsPage],
  [/^topology$/, topologyPage],
  [/^administration\b/, administrationPage],
  [/^volumes$/, volumesPage],
  [/^volumes\//, volumePage],
  [/^ingress$/, ingressPage],
  [/^keys$/, mountKeys],
  [/^variables$/, mountVariables],
  [/^timeline$/, timelinePage],
  [/^log$/, serverLogPage],
];

/** @param {string} text */
function decoded(text = '') {
  try {
    return decodeURIComponent(text);
  } catch (badEscape) {
    return text;
  }
}

/**
 * The addresses of earlier releases, which start with "#", and those of Nomad's
 * pages that are elsewhere here.
 * @type {[RegExp, (...parts: string[]) => string][]}
 */
const MOVED = [
  [
    /^#\/job\/([^/]*)\/?(.*)/,
    (id, namespace) => href(jobPath(id, namespace || 'default'))
  ],
  [/^#\/jobs\/?(.*)/, (search) => href('jobs', {search})],
  [/^#\/allocation\/([\w-]*)/, (id) => href(`allocations/${id}`)],
  [/^#\/key\/(.*)/, (key) => href('keys', {key})],
  [
    /^#\/(keys|variables|timeline|log|)\/?(.*)/,
    (page, prefix) => href(page, {prefix})
  ],
  [
    /^allocations\/([\w-]+)\/fs\/(.+)/,
    (id, path) => href(`allocations/${id}/fs`, {path: `/${path}`})
  ],
  [
    /^allocations\/([\w-]+)\/([^/]+)\/fs(.*)/,
    (id, task, path) => href(`allocations/${id}/fs`, {path: `/${task}${path}`})
  ],
  [
    /^allocations\/([\w-]+)\/(?!(?:logs|exec|fs)$)([^/]+)(\/logs)?/,
    (id, task, tab) => href(`allocations/${id}${tab}`, {task})
  ],
  [
    /^variables\/var\/([^@]+)@?(.*)/,
    (path, namespace) => href('variables', {path, namespace})
  ],
  [/^variables\/path\/(.*)/, (prefix) => href('variables', {prefix})],
  [/^(allocations|deployments)$/, () => href('jobs')],
  [/^nodes$/, () => href('clients')],
  [/^(storage|csi)\b/, () => href('volumes')],
  [/^settings\b/, () => href('')],
];

function currentPath() {
  return location.pathname.slice(ROOT.length).replace(/\/$/, '');
}

function followMove() {
  const address = currentPath() || location.hash;
  const {currentEval: search} = currentQuery();
  if (search) history.replaceState(null, '', href('evaluations', {search}));
  for (const [pattern, target] of MOVED) {
    const parts = address.match(pattern)?.slice(1).map(decoded);
    if (!parts) continue;
    history.replaceState(null, '', target(...parts));
    return;
  }
}

/** @return {Place} */
export function currentPlace() {
  const query = new URLSearchParams(location.search);
  // `nomad ui` does not escape the slash in the ID of a child job.
  const parts =
      currentPath().match(/^([^/]*)\/(.+)(?:@|%40)([\w-]+)(?:\/([^/]*))?/) ??
      currentPath().match(
          /^([^/]*)\/?([^/]*(?:\/(?:periodic|dispatch)-[^/]*)*)()\/?([^/]*)/) ??
      [];
  const [section, id, namespace, tab] = parts.slice(1).map(decoded);
  return {
    section,
    id,
    tab,
    query,
    namespace: namespace || query.get('namespace') || 'default'
  };
}

let shown = new AbortController();

export function closePage() {
  shown.abort();
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  byId('view').replaceChildren();
}

/** Shows the page of the current address. */
export async function openPage() {
  closePage();
  followMove();
  const {signal} = shown = new AbortController();
  const root = byId('view').appendChild(h('div', {class: 'stack'}));
  try {
    const page = PAGES.find(([pattern]) => pattern.test(currentPath()))?.[1];
    if (!page) throw new ApiError(404, 'the web UI has no such page');
    await page(root, currentPlace(), signal);
  } catch (error) {
    if (signal.aborted) return;
    root.append(errorNotice(error));
    if (!isPermanent(error)) {
      setTimeout(() => signal.aborted || openPage(), RETRY_MS);
    }
  }
}

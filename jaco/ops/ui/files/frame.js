// The menu, and the banner that warns when the data cannot be trusted.

import {byId, h, show} from './core/dom.js';
import {plain, withCode} from './core/format.js';
import {href} from './core/location.js';
import {can, federation, identity} from './core/session.js';
import {badge, button, link, notice} from './core/widgets.js';
import {regionPicker, shownRegion} from './pages/regions.js';
import {openSearch} from './pages/search.js';
import {currentPlace} from './router.js';

// The path, title and required capability of each entry, by group.
const MENU = {
  '': [['', 'Overview']],
  'Workloads': [
    ['jobs', 'Jobs', 'list-jobs'],
    ['stacks', 'Stacks', 'list-jobs'],
    ['services', 'Services', 'read-job'],
    ['ingress', 'Ingress', 'read-job'],
    ['evaluations', 'Evaluations', 'read-job'],
  ],
  'Data': [
    ['keys', 'Keys', 'keys'],
    ['variables', 'Variables', 'variables'],
    ['volumes', 'Volumes', 'read-job'],
  ],
  'Cluster': [
    ['clients', 'Nodes', 'node:read'],
    ['topology', 'Topology', 'node:read'],
    ['servers', 'Servers', 'operator:read'],
    ['regions', 'Regions', 'regions'],
    ['timeline', 'Timeline', 'operator:read'],
    ['log', 'Server log', 'agent:read'],
    ['administration', 'Access', 'operator'],
  ],
};

/**
 * @typedef {object} Connection
 * @property {any} cluster The latest status, or null.
 * @property {any[]} problems Empty if the user may not read them.
 * @property {string} updated The time of the last response.
 * @property {string} failure Why the last request failed, or ''.
 * @property {boolean} responded Whether the failure came from the server.
 */

/** @param {string[][]} entries */
function permitted(entries) {
  return entries.filter(
      ([, , needs]) => needs === 'regions' ? federation().regions.length > 1 :
                                             !needs || can(needs));
}

export function search() {
  openSearch(permitted(Object.values(MENU).flat())
                 .map(([path, name]) => ({path, name, kind: 'page'})));
}

/** Returns the path of the menu's entry that the page belongs to. */
export function sectionInMenu() {
  // The address of a stack is that of a job, so only its page can tell.
  const parent = byId('view').querySelector('.crumbs a');
  if (parent?.textContent === 'Stacks') return 'stacks';
  return currentPlace().section.replace('allocations', 'jobs');
}

/** @param {import('./core/dom.js').Child} problemCount */
function menu(problemCount) {
  const section = sectionInMenu();
  const entry = (/** @type {string[]} */[path, title]) =>
      h('a',
        {'href': href(path), 'aria-current': path === section ? 'page' : null},
        title, path === '' && problemCount);
  return h(
      'nav', {'aria-label': 'Pages'},
      Object.entries(MENU).map(([group, all]) => {
        const entries = permitted(all).map(entry);
        return [group && entries.length > 0 && h('p', {}, group), entries];
      }));
}

/** @param {Connection} connection */
function banner({cluster, updated, failure, responded}) {
  const home = federation().region;
  if (failure && responded && shownRegion() !== home) {
    return notice(
        'bad', h('b', {}, plain(`Cannot show region ${shownRegion()}: `)),
        withCode(`${failure}. `), updated && `The data is from ${updated}. `,
        link('regions', 'List the regions', {region: ''}));
  }
  if (!failure) {
    return cluster && !cluster.leader &&
        notice('bad', h('b', {}, 'This server has no leader. '),
               'The data may be out of date, and changes fail. ',
               can('operator:read') && link('servers', 'Show the servers'));
  }
  /** @type {any[]} */
  const members = cluster?.nodes ?? [];
  const others = members.filter(({hostname}) => hostname !== cluster.node_name)
                     .map(
                         ({hostname, address}) =>
                             `${hostname} at ${address.replace(/:\d+$/, '')}`)
                     .join(', ');
  return notice(
      'bad',
      h('b', {}, plain(`No connection to ${cluster?.node_name ?? 'jaco'}: `)),
      `${failure}. `, updated && `The data is from ${updated}. `, 'Retrying.',
      others && plain(` Other servers: ${others}.`));
}

/**
 * @param {Connection} connection
 * @param {() => any} signOut
 */
export function showFrame(connection, signOut) {
  const {cluster, problems, failure} = connection;
  const count = problems.filter(({severity}) => severity !== 'note').length;
  const broken = problems.some(({severity}) => severity === 'broken');
  // A cluster without a name goes by its ID.
  const name = cluster?.cluster_name.replace(/(-[0-9a-f]{4,12}){4}$/, '') ?? '';
  const sidebar = byId('sidebar');
  const toggle = () => {
    sidebar.classList.toggle('open');
    showFrame(connection, signOut);
  };
  show(
      sidebar, h('div', {class: 'brand'}, 'jaco', h('small', {}, name)),
      regionPicker(sectionInMenu()),
      button('Search', search, {'id': 'jump', 'aria-keyshortcuts': '/'}),
      button('Menu', toggle, {
        'id': 'menu-toggle',
        'aria-expanded': sidebar.classList.contains('open')
      }),
      menu(count > 0 && badge(broken ? 'bad' : 'warn', `${count}`)),
      h('footer', {},
        h('small', {}, plain(identity()),
          cluster && ` on ${cluster.node_name}`),
        button('Sign out', signOut)));
  show(byId('banner'), banner(connection));
  document.body.classList.toggle('offline', failure !== '');
  const {section, id} = currentPlace();
  const state = failure ? 'Offline: ' : broken ? 'Broken: ' : '';
  const where = federation().regions.length > 1 ? shownRegion() : name;
  document.title = `${state}${id || section || 'overview'} · jaco ${where}`;
}

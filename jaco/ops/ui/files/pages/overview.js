// The start page: what is wrong, and what has changed recently.

import {optional, read} from '../core/api.js';
import {h} from '../core/dom.js';
import {size} from '../core/format.js';
import {live} from '../core/live.js';
import {href} from '../core/location.js';
import {card, heading, notice, quiet, table, toolbar} from '../core/widgets.js';

import {healthRank, problemList, readJobs, tally} from './health.js';
import {JOB_COLUMNS, jobRow, withoutChildren} from './jobs.js';
import {nodeState} from './nodes.js';
import {membersCard} from './servers.js';

const RECENT_JOBS = 5;

/**
 * @param {string} path
 * @param {string} title
 * @param {string|number} figure
 * @param {import('../core/dom.js').Child} details
 */
function tile(path, title, figure, details) {
  return h(
      'a', {class: 'card', href: href(path)}, quiet(title),
      h('strong', {}, figure), toolbar(details));
}

/** @param {[any, any[]?, any[]?]} data Null where the token may not read. */
function overviewView([cluster, allJobs, nodes]) {
  const jobs = withoutChildren(allJobs ?? [])
                   .sort((a, b) => b.SubmitTime - a.SubmitTime);
  /** @type {any[]} */
  const problems =
      cluster?.problems ?? jobs.flatMap((job) => job.report?.problems ?? []);
  /** @type {any[]} */
  const members = cluster?.members;
  const states = jobs.map((job) => job.health)
                     .sort((a, b) => healthRank(a) - healthRank(b));
  return [
    !cluster &&
        notice('info', 'This token may not read the health of the cluster.'),
    cluster && problems.every(({severity}) => severity === 'note') &&
        notice(
            'good', h('b', {}, 'Healthy'),
            ' No server, node or job has a problem.'),
    problemList(problems),
    h('div', {class: 'tiles'},
      allJobs && tile('jobs', 'Jobs', jobs.length, tally(states)),
      nodes &&
          tile('clients', 'Nodes', nodes.length, tally(nodes.map(nodeState))),
      cluster &&
          [
            tile(
                'servers', 'Servers', members.length,
                tally(members.map(({health}) => health))),
            tile(
                'keys', 'Key store', size(cluster.keys_bytes),
                h('small', {}, `revision ${cluster.keys_revision}`)),
          ]),
    jobs.length > 0 &&
        card(
            'Recently changed jobs',
            table(JOB_COLUMNS, jobs.slice(0, RECENT_JOBS).map(jobRow))),
    cluster && membersCard(cluster),
  ];
}

/** @type {import('../router.js').Page} */
export function overviewPage(root, place, signal) {
  root.append(heading('Overview'));
  const load = () => Promise.all([
    optional(read('cluster/overview')), optional(readJobs()),
    optional(read('nodes', {resources: true}))
  ]);
  return live(root, signal, load, overviewView);
}

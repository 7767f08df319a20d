// Services and the ingress.

import {read} from '../core/api.js';
import {h} from '../core/dom.js';
import {age, plain} from '../core/format.js';
import {compareText, listCard} from '../core/list.js';
import {live} from '../core/live.js';
import {badge, card, crumbs, heading, link, notice, table} from '../core/widgets.js';

import {healthRank, healthyGauge} from './health.js';
import {jobLink, qualified} from './job_model.js';

/**
 * @param {string} address
 * @param {number} port
 */
export function endpoint(address, port) {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}

/** @param {{Status: string}} check */
export function checkBadge({Status}) {
  return badge({success: 'passing', failure: 'failing'}[Status] ?? Status);
}

/** @param {any} instance */
function instanceRow(instance) {
  /** @type {any[]} */
  const checks = instance.Checks ?? [];
  return [
    link(`allocations/${instance.AllocID}`, instance.AllocID.slice(0, 8)),
    instance.ServiceName,
    [
      badge(instance.Healthy ? 'healthy' : 'unhealthy'),
      checks.map(
          ({Status, Check, Output}) => Status === 'failure' &&
              h('small', {class: 'reason'}, plain(`${Check}: ${Output}`)))
    ],
    endpoint(instance.Address, instance.Port),
    jobLink(instance.JobID, instance.Namespace),
    instance.Tags?.join(', '),
  ];
}

/**
 * @param {any[]} items
 * @param {() => void} redraw
 */
export function instanceList(items, redraw) {
  return listCard(
      {
        noun: 'instances',
        items,
        text: (one) => `${one.ServiceName} ${one.Address} ${one.Tags ?? ''}`,
        columns: ['Allocation', 'Service', 'Health', 'Address', 'Job', 'Tags'],
        row: instanceRow,
      },
      redraw);
}

/** Returns the services of all jobs, including those without an instance. */
async function readServices() {
  const services = [];
  for (const job of (await read('jobs/health', {namespace: '*'})).jobs) {
    for (const one of job.services) services.push({...one, job});
  }
  return services.sort(
      (a, b) => healthRank(a.job.health) - healthRank(b.job.health) ||
          compareText(a.name, b.name));
}

/** @type {import('../router.js').Page} */
export function servicesPage(root, place, signal) {
  root.append(heading('Services'));
  /** @type {Omit<import('../core/list.js').List, 'items'>} */
  const list = {
    noun: 'services',
    text: ({name, job}) => `${name} ${job.id}`,
    filters: {namespace: ({job}) => job.namespace},
    columns: ['Name', 'Healthy instances', 'Job', 'Job health'],
    row: ({name, job, ...counts}) =>
        [link(`services/${encodeURIComponent(name)}@${job.namespace}`, name),
         healthyGauge(counts), jobLink(job.id, job.namespace),
         badge(job.health)],
  };
  return live(
      root, signal, readServices,
      (items, redraw) => listCard({...list, items}, redraw));
}

/** @type {import('../router.js').Page} */
export function servicePage(root, {id, namespace}, signal) {
  root.append(
      crumbs(link('services', 'Services')),
      heading(plain(qualified(id, namespace))));
  return live(
      root, signal,
      () => read(`service/${encodeURIComponent(id)}`, {namespace}),
      instanceList);
}

/** @param {{Certificates: any[], Problems: any[]}} ingress */
function ingressView({Certificates, Problems}) {
  const rows = Certificates.map(
      (one) =>
          [one.Domain, badge(one.State), one.Source, age(one.NotAfter),
           one.Error]);
  return [
    Problems.map(
        (one) => notice(
            'warn', link(`clients/${one.NodeID}`, one.NodeName),
            plain(`: ${one.Problem}`))),
    card(
        'Certificates',
        table(
            ['Domain', 'State', 'Source', 'Expires', 'Last error'], rows,
            'No job has an HTTPS route.')),
  ];
}

/** @type {import('../router.js').Page} */
export function ingressPage(root, place, signal) {
  root.append(heading('Ingress'));
  return live(root, signal, () => read('ingress'), ingressView);
}

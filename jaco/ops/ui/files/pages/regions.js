// The regions of the federation, as the server of the web UI sees them.

import {h} from '../core/dom.js';
import {moment, plain, withCode} from '../core/format.js';
import {live} from '../core/live.js';
import {href, REGION} from '../core/location.js';
import {federation, loadFederation} from '../core/session.js';
import {badge, card, heading, notice, picker, quiet, table} from '../core/widgets.js';

/** Returns the name of the region that the pages show, or ''. */
export function shownRegion() {
  return federation().region && (REGION || federation().region);
}

/**
 * Returns the control that opens `section` in another region, or false outside
 * of a federation.
 * @param {string} section
 */
export function regionPicker(section) {
  const {regions} = federation();
  /** @type {Map<string, string>} */
  const texts = new Map(regions.map(
      ({
        name,
        status
      }) => [name, status === 'unreachable' ? `${name} (unreachable)` : name]));
  const shown = shownRegion();
  if (shown && !texts.has(shown)) texts.set(shown, `${shown} (unknown)`);
  const choose = (/** @type {string} */ region) =>
      location.assign(href(section, {region}));
  return texts.size > 1 &&
      h('label', {id: 'region'}, h('small', {}, 'Region'),
        picker('Region', [...texts], shown, choose));
}

/** @param {any} region */
function regionRow(region) {
  const {name, status, leader} = region;
  const responds = ['local', 'alive'].includes(status);
  const health = !responds ? status : leader ? 'healthy' : 'degraded';
  return [
    [
      h('a', {href: href('', {region: name})}, plain(name)),
      status === 'local' && h('small', {}, ' (this server)'),
    ],
    badge(
        health,
        health === 'degraded' ? 'no leader' :
            responds          ? 'alive' :
                                status),
    responds && leader || '–',
    region.servers || region.addresses.length,
    region.authoritative_region || '–',
    region.last_contact ? moment(region.last_contact) : '–',
  ];
}

/** @param {{regions: any[]}} data */
function regionsView({regions}) {
  if (regions.length < 2) {
    return quiet(withCode(
        'This cluster is not part of a federation. See `jaco region --help`.'));
  }
  const columns = [
    'Name', 'Status', 'Leader', 'Servers', 'Authoritative region',
    'Last response'
  ];
  return [
    regions.filter(({status}) => status === 'unreachable')
        .map(
            ({name, error}) => notice(
                'warn', h('b', {}, plain(`Region ${name} does not respond: `)),
                plain(error))),
    card('', table(columns, regions.map(regionRow))),
  ];
}

/** @type {import('../router.js').Page} */
export function regionsPage(root, place, signal) {
  root.append(heading('Regions'));
  return live(root, signal, loadFederation, regionsView);
}

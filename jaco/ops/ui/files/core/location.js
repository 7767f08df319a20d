// Addresses within the web UI. Paths are relative to /ui/.

/** @typedef {Record<string, string|number|boolean|null|undefined>} Query */

// A proxy may serve the API under a path prefix.
export const ROOT = location.pathname.replace(/\/ui\/.*/, '/ui/');

// The region that the pages show, or '' for that of the server. Every link and
// every request carries it. Another region is shown by loading the document
// again, so that nothing in memory belongs to the previous one.
export const REGION = currentQuery().region ?? '';

/**
 * Returns "?name=value..." for the values that are not empty.
 * @param {Query} query
 */
export function queryText(query) {
  const text =
      Object.entries(query)
          .filter(([, value]) => (value ?? '') !== '')
          .map((pair) => pair.map((x) => encodeURIComponent(`${x}`)).join('='))
          .join('&');
  return text && `?${text}`;
}

/**
 * @param {string} path
 * @param {Query} query
 */
export function href(path, query = {}) {
  const [page, given] = path.split('?');
  const all = {...Object.fromEntries(new URLSearchParams(given)), ...query};
  return ROOT + page + queryText(withRegion(all));
}

/**
 * Adds the region to `query`, unless it names one or is '' for the server's.
 * @param {Query} query
 */
export function withRegion(query) {
  return {...query, region: query.region ?? REGION};
}

/**
 * Opens another page.
 * @param {string} path
 * @param {Query} query
 */
export function navigate(path, query = {}) {
  history.pushState(null, '', href(path, query));
  window.dispatchEvent(new Event('popstate'));
}

/** Returns the parameters in the current address. */
export function currentQuery() {
  return Object.fromEntries(new URLSearchParams(location.search));
}

/**
 * Changes parameters of the address without reloading the page.
 * @param {Query} changes
 */
export function setQuery(changes) {
  const search = queryText({...currentQuery(), ...changes});
  history.replaceState(null, '', location.pathname + search + location.hash);
}

/**
 * @param {string} id
 * @param {string} namespace
 */
export function jobPath(id, namespace) {
  return `jobs/${encodeURIComponent(id)}@${encodeURIComponent(namespace)}`;
}

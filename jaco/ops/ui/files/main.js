// The frame of the web UI: signing in, choosing a view and refreshing it.
'use strict';

// Health and keys produce no events, so they are polled at this interval.
const REFRESH_MS = 2000;
// The minimum interval between refreshes that events trigger.
const EVENTS_MS = 300;

/** @typedef {(name: string, overview: any) => Promise<Node[]>} View */
/** @type {Map<string, [View, string]>} Each view and its menu entry. */
const VIEWS = new Map([
  ['', [clusterView, '']],
  ['jobs', [jobsView, 'jobs']],
  ['job', [jobView, 'jobs']],
  ['allocation', [allocationView, 'jobs']],
  ['keys', [keysView, 'keys']],
  ['key', [keyView, 'keys']],
  ['variables', [variablesView, 'variables']],
  ['timeline', [timelineView, 'timeline']],
  ['log', [logView, 'log']],
]);

const state = {
  /** @type {any} */ overview: null,
                     /** @type {Date?} */
                     answered: null,
                     /** @type {AbortController?} */
                     stream: null,
                     /** @type {Set<() => Promise<void>>} */
                     busy: new Set(),
                     viewed: '',  // the address of the view that is shown
                     eventTimer: 0,
};

function place() {
  const [, kind = '', name = '', named] = location.hash.split('/');
  const namespace = named ?? (kind === 'job' ? 'default' : '*');
  const [view, menu] = VIEWS.get(kind) ?? [clusterView, ''];
  try {
    return {view, menu, namespace, name: decodeURIComponent(name)};
  } catch (badEscape) {
    return {view, menu, namespace, name};
  }
}

function isSignedIn() {
  return sessionStorage.getItem(TOKEN) !== null;
}

/** @param {Problem[]} own The UI's own errors, which replace the server's. */
function showProblems(own) {
  const known = own.length > 0 || !state.overview ?
      [] :
      problemsOf(state.overview, place().menu === '');
  const all = [...own, ...known];
  show(byId('problems'), all.map(problemBox));
  document.body.classList.toggle('stale', own.length > 0);
  const broken = all.some(({severity}) => severity === 'broken');
  document.title =
      `${broken ? 'Broken: ' : ''}jaco ` + (state.overview?.cluster_name ?? '');
}

/** @param {any} error */
function silenceOf(error) {
  if (error instanceof Refusal) {
    return {severity: 'broken', what: error.message, next: '`jaco doctor`'};
  }
  const since = state.answered?.toLocaleTimeString('sv');
  return {
    severity: 'broken',
    what: `${state.overview?.node_name ?? 'the server'} does not respond to ` +
        `the web UI${since ? `; the data below is as of ${since}` : ''}`,
    next: 'open the web UI of another member, or run `jaco doctor` on this one',
  };
}

async function readOverview() {
  try {
    const overview = await ask('cluster/overview');
    if (!isSignedIn()) return;
    state.overview = overview;
    state.answered = new Date();
    byId('where').textContent =
        `${overview.node_name} of ${overview.cluster_name}`;
    showProblems([]);
  } catch (error) {
    if (!isSignedIn()) return;
    const refusal = error instanceof Refusal ? error : null;
    if (refusal?.badToken) {
      signOut(refusal.message);
      return;
    }
    showProblems(
        refusal?.code === 'permission_denied' ? [] : [silenceOf(error)]);
  }
  if (place().view === clusterView) await readView();
}

// Reloads the view. Keeps its old content while the server is unreachable.
async function readView() {
  const address = location.hash;
  const {view, name} = place();
  let parts;
  try {
    parts = await view(name, state.overview);
  } catch (error) {
    if (!(error instanceof Refusal) && state.viewed === address) return;
    parts = [quiet(`Cannot show this view: ${silenceOf(error).what}`)];
  }
  showView(address, parts);
}

/**
 * Shows `parts`, unless the user navigated away while they were being fetched.
 * @param {string} address
 * @param {Node[]} parts
 */
function showView(address, parts) {
  if (address !== location.hash || !isSignedIn()) return;
  state.viewed = address;
  show(byId('view'), parts);
}

/**
 * Runs `read` unless it is already in progress.
 * @param {() => Promise<void>} read
 */
async function once(read) {
  if (state.busy.has(read)) return;
  state.busy.add(read);
  await read().finally(() => state.busy.delete(read));
}

function refresh() {
  if (!isSignedIn() || document.hidden) return;
  once(readOverview);
  if (place().view !== clusterView) once(readView);
  if (!state.stream) listen();
}

/** @param {boolean} changed */
function onEvents(changed) {
  show(byId('live'), [badge('live')]);
  if (!changed || state.eventTimer !== 0) return;
  state.eventTimer = setTimeout(() => {
    state.eventTimer = 0;
    refresh();
  }, EVENTS_MS);
}

function onEndOfEvents() {
  state.stream = null;
  show(byId('live'), isSignedIn() ? [badge('offline', 'no events')] : []);
}

function listen() {
  state.stream = new AbortController();
  followEvents(state.stream.signal, onEvents)
      .then(onEndOfEvents, onEndOfEvents);
}

function showFrame() {
  byId('door').hidden = isSignedIn();
  byId('views').hidden = byId('leave').hidden = !isSignedIn();
  for (const entry of byId('views').querySelectorAll('a')) {
    if (entry.hash !== `#/${place().menu}`) {
      entry.removeAttribute('aria-current');
    } else {
      entry.setAttribute('aria-current', 'page');
    }
  }
  if (!isSignedIn()) byId('token').focus();
}

/** @param {string} why */
function signOut(why) {
  sessionStorage.removeItem(TOKEN);
  state.stream?.abort();
  state.overview = null;
  Object.assign(audit, {after: 0, events: []});
  byId('refused').textContent = why;
  for (const id of ['where', 'live', 'problems', 'view']) show(byId(id), []);
  showFrame();
}

// Strips the spaces and quotes that are often pasted along with a token.
function signIn() {
  const input = /** @type {HTMLInputElement} */ (byId('token'));
  const token = input.value.replace(/[^!-~]|["']/g, '');
  input.value = '';
  sessionStorage.setItem(TOKEN, token);
  showFrame();
  byId('views').querySelector('a')?.focus();
  refresh();
}

document.addEventListener('submit', (event) => {
  event.preventDefault();
  const form = /** @type {HTMLFormElement} */ (event.target);
  const typed = encodeURIComponent(form.querySelector('input')?.value ?? '');
  if (form.id === 'door') {
    signIn();
  } else {
    location.hash = `#/${form.dataset.view}/${typed}`;
  }
});
byId('leave').addEventListener('click', () => signOut(''));
window.addEventListener('hashchange', async () => {
  showFrame();
  if (!isSignedIn()) return;
  if (!document.body.classList.contains('stale')) showProblems([]);
  await readView();
  if (document.activeElement === document.body) byId('view').focus();
});
// A hidden tab closes its event stream.
document.addEventListener('visibilitychange', () => {
  if (document.hidden) state.stream?.abort();
  refresh();
});
setInterval(refresh, REFRESH_MS);
showFrame();
refresh();

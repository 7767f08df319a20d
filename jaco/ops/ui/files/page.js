// The entry point: signs the user in, and reacts to navigation.

import {ApiError, read, socketToken} from './core/api.js';
import {toast} from './core/dialog.js';
import {byId, h, show} from './core/dom.js';
import {messageOf, withCode} from './core/format.js';
import {keepFollowingEvents, keepRefreshing, onRefresh} from './core/live.js';
import {currentQuery, navigate, REGION, ROOT, setQuery} from './core/location.js';
import {can, forgetSession, loadUser, redeem, signIn, signOut} from './core/session.js';
import {field, notice, quiet} from './core/widgets.js';
import {search, sectionInMenu, showFrame} from './frame.js';
import {closePage, openPage} from './router.js';

// Aborts when the user is signed out.
let session = new AbortController();

/** @param {string} why */
function showSignIn(why) {
  session.abort();
  closePage();
  byId('frame').hidden = true;
  document.title = 'Sign in · jaco';
  const input =
      h('input',
        {id: 'token', type: 'password', autocomplete: 'off', required: true});
  const submit = h('button', {class: 'primary'}, 'Sign in');
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    submit.disabled = true;
    // Spaces and quotes are often pasted along with a token.
    signIn(input.value.replace(/[^!-~]|["']/g, ''))
        .then(enter, (error) => showSignIn(messageOf(error)));
  };
  byId('sign-in').replaceChildren(
      h('form', {class: 'card', onsubmit},
        h('h1', {class: 'brand'}, 'Sign in to jaco'),
        h('div', {role: 'alert'}, why && notice('bad', withCode(why))),
        field('Token', input), submit,
        quiet(withCode('Or run `jaco ui` and open the link that it prints.'))));
  input.focus();
}

/** @param {unknown} error */
function refused(error) {
  forgetSession();
  showSignIn(messageOf(error));
}

async function leave() {
  session.abort();
  closePage();
  await signOut();
  location.reload();  // Discards drafts and everything else in memory.
}

/** @param {KeyboardEvent} event */
function onShortcut(event) {
  const target = /** @type {Element} */ (event.target);
  if (event.key !== '/' || event.defaultPrevented ||
      target.closest('input, textarea, select, dialog')) {
    return;
  }
  event.preventDefault();
  search();
}

/** @return {import('./frame.js').Connection} */
function newConnection() {
  return {
    cluster: null,
    problems: [],
    updated: '',
    failure: '',
    responded: false
  };
}

/**
 * Calls `draw` when a page that has loaded turns out to be in another section.
 * @param {() => void} draw
 * @param {AbortSignal} signal
 */
function followSection(draw, signal) {
  let section = '';
  const observer = new MutationObserver(() => {
    if (section === sectionInMenu()) return;
    section = sectionInMenu();
    draw();
  });
  observer.observe(byId('view'), {childList: true, subtree: true});
  signal.addEventListener('abort', () => observer.disconnect());
}

function enter() {
  session.abort();
  const {signal} = session = new AbortController();
  const connection = newConnection();
  const draw = () => showFrame(connection, leave);
  let opened = false;
  const open = () => {
    if (!opened) keepFollowingEvents(signal);
    opened = true;
    openPage();
    byId('sidebar').classList.remove('open');
    draw();
    byId('view').focus({preventScroll: true});
  };
  show(byId('sign-in'));
  byId('frame').hidden = false;
  window.addEventListener('popstate', open, {signal});
  window.addEventListener('keydown', onShortcut, {signal});
  window.addEventListener(
      'tokenrefused',
      (event) => event instanceof ErrorEvent && refused(event.error), {signal});
  followSection(draw, signal);
  keepRefreshing(signal);
  onRefresh(async () => {
    try {
      await loadUser();
      if (!opened && !signal.aborted) open();
      const [cluster, {problems}] = await Promise.all([
        read('cluster/status'),
        can('operator:read') ? read('cluster/overview') : {problems: []},
      ]);
      const updated = new Date().toLocaleTimeString('sv');
      Object.assign(connection, {cluster, problems, updated, failure: ''});
    } catch (error) {
      connection.failure = messageOf(error);
      connection.responded = error instanceof ApiError && error.status !== 0;
      if (error instanceof ApiError && error.badToken && !signal.aborted) {
        refused(error);
      }
    }
    if (!signal.aborted) draw();
  }, signal);
}

async function start() {
  const {ott} = currentQuery();
  let why = '';
  if (ott) {
    setQuery({ott: null});
    await redeem(ott).catch(
        (error) => why = `Cannot sign in with this link: ${messageOf(error)}`);
  }
  if (!socketToken()) return showSignIn(why);
  if (why) toast(why);
  return enter();
}

// Follows links within the region without loading the document again.
document.addEventListener('click', (event) => {
  const anchor = /** @type {Element} */ (event.target).closest('a');
  const base = location.origin + ROOT;
  const modified =
      event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
  if (!anchor?.href.startsWith(base) || modified || event.defaultPrevented) {
    return;
  }
  const region = new URL(anchor.href).searchParams.get('region') ?? '';
  if (region !== REGION) return;
  event.preventDefault();
  navigate(anchor.href.slice(base.length));
});
// Reports the failure of a button's handler.
window.addEventListener('unhandledrejection', (event) => {
  if (event.reason?.name !== 'AbortError') toast(messageOf(event.reason));
  if (event.reason instanceof ApiError) event.preventDefault();
});
// A restored page would have the region in its selector that the user left for.
window.addEventListener(
    'pageshow', (event) => event.persisted && location.reload());
// Another tab has signed in or out.
window.addEventListener('storage', () => {
  if (session.signal.aborted === Boolean(socketToken())) start();
});
byId('skip').addEventListener('click', () => byId('view').focus());
start();

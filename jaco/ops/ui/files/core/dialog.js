// Confirmation dialogs and the messages that report an action's result.

import {byId, h, show} from './dom.js';
import {messageOf, plain, withCode} from './format.js';
import {refresh} from './live.js';
import {button, notice, toolbar} from './widgets.js';

const TOAST_MS = 7000;

/** @param {string} text */
export function toast(text) {
  const message = h('div', {class: 'toast'}, plain(text));
  byId('toasts').append(message);
  setTimeout(() => message.remove(), TOAST_MS);
}

/**
 * Shows `dialog`, and removes it from the document when it closes.
 * @param {HTMLDialogElement} dialog
 * @return {Promise<string>} The dialog's return value.
 */
export function showModal(dialog) {
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => dialog.addEventListener('close', () => {
    dialog.remove();
    resolve(dialog.returnValue);
  }));
}

/**
 * @typedef {object} Action
 * @property {string} title
 * @property {import('./dom.js').Child} [body]
 * @property {string} verb The text of the confirming button.
 * @property {boolean} [danger]
 * @property {(form: FormData, closed: AbortSignal) => Promise<any>} run May
 *     return a message for the user.
 */

/**
 * Asks for confirmation and runs the action. If the action fails, the dialog
 * stays open with the error. Returns whether the action succeeded.
 * @param {Action} action
 */
export async function confirmAction({title, body, verb, danger, run}) {
  // A double click must not open two dialogs.
  if (document.querySelector('dialog[open]')) return false;
  const closed = new AbortController();
  const failure = h('div', {role: 'alert'});
  const submit =
      h('button', {class: danger ? 'primary danger' : 'primary'}, verb);
  const dialog = h('dialog', {'aria-label': title});
  const cancel = button('Cancel', () => dialog.close());
  const onsubmit = async (/** @type {any} */ event) => {
    event.preventDefault();
    cancel.focus();
    submit.disabled = true;
    show(failure);
    try {
      const result = await run(new FormData(event.target), closed.signal);
      if (result && typeof result === 'string') toast(result);
      dialog.close('done');
    } catch (error) {
      if (!dialog.open) toast(`${verb} failed: ${messageOf(error)}`);
      show(failure, notice('bad', withCode(messageOf(error))));
    }
    submit.disabled = false;
    refresh();
  };
  dialog.append(
      h('form', {onsubmit}, h('h2', {}, plain(title)),
        h('div', {class: 'body'}, body), failure, toolbar(cancel, submit)));
  const result = await showModal(dialog);
  closed.abort();
  return result === 'done';
}

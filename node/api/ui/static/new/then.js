// What happens when new work has ended: a task of the server, or a notice in this browser.

import { Failure, call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { h } from '../lib/dom.js';

const pollInterval = 2000; // ms

const inBrowser = ['browser', 'Notify me here'];
const tasks = [['channel', 'Notify a channel'], ['webhook', 'Call a webhook'], ['exec', 'Run a command']];
const literal = { required: true, spellcheck: 'false', autocapitalize: 'off' };
const targetFields = {
  channel: { name: 'channel', label: 'Channel', hint: 'A channel in the server’s configuration. The channel log writes to the server’s log.', ...literal },
  webhook: { name: 'webhook', label: 'Webhook address', placeholder: 'URL', autocomplete: 'off', ...literal },
  exec: { name: 'exec', label: 'Command', hint: 'The name of a command in the server’s configuration', ...literal },
};

// A browser cannot wait for the runs of a schedule.
export function thenFields(then, repeated) {
  const options = [['', 'Do nothing'], ...(repeated ? [] : [inBrowser]), ...tasks];
  const hint = then === inBrowser[0] && !repeated && 'Keep this tab open. It may be in the background.';
  return [{ name: 'then', label: 'Then', options, hint }, targetFields[then]];
}

// taskOf returns the fields of a sync or a completion group for the task, or undefined for none.
export function taskOf({ then, channel, webhook, exec }) {
  if (then === 'webhook') return { webhook: { url: webhook.trim() } };
  if (then === 'exec') return { exec: exec.trim() };
  if (then !== 'channel') return undefined;
  const success = '{id} has completed.';
  const failure = '{id} finished: {failed} of {total} files failed. {error}';
  return { notifications: [{ channel: channel.trim(), success, failure }] };
}

// showSecret shows the secret of a new webhook, which no later response has.
export async function showSecret({ webhook }) {
  if (!webhook?.secret) return;
  const text = 'The receiver can verify each call with this secret. It is shown only once.';
  await ask({ title: 'The secret of the webhook', text, content: h('code', { class: 'fingerprint' }, webhook.secret), action: 'Close', required: true });
}

// allowNotices must be called during a click, or the browser refuses to ask.
export function allowNotices({ then }) {
  if (then === inBrowser[0]) window.Notification?.requestPermission();
}

// poll repeats a call until its response is final. It outlasts a restart of the server.
export async function poll(method, request, isFinal) {
  for (;;) {
    const response = await call(method, request).catch((error) => {
      if (!error.transient) throw error;
    });
    if (response && isFinal(response)) return response;
    await new Promise((resolve) => { setTimeout(resolve, pollInterval); });
  }
}

// noticeAtEnd shows the text to which outcome() resolves, if the user has asked for that. The page shows it
// too, because the browser or the system may suppress notifications.
export async function noticeAtEnd({ then }, title, outcome) {
  if (then !== inBrowser[0]) return;
  const text = await outcome().catch((error) => {
    if (!(error instanceof Failure)) throw error;
    return error.message;
  });
  ask({ title, text, action: 'Close', required: true });
  try {
    if (window.Notification?.permission === 'granted') new Notification(title, { body: text });
  } catch {
    // The browsers of phones allow notifications only from a service worker.
  }
}

// The list of remotes.

import { explain } from '../lib/advice.js';
import { Failure } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { listFolder, listRemotes } from '../lib/places.js';
import { may } from '../lib/session.js';
import { actionButton, address, badge, empty, link, pathView, table } from '../lib/widgets.js';
import { editRemote } from './edit.js';

const pollInterval = 10_000; // ms
const listEntries = 'PlaceService/ListEntries';

export const title = () => 'Remotes';

export async function run(page) {
  page.tests ??= new Map();
  page.remotes = await listRemotes(page.signal);
  page.ready();
  await page.sleep(pollInterval);
}

export function view(page) {
  return [
    h('div', { class: 'heading' }, h('h1', {}, 'Remotes'),
      may('RemoteService/CreateRemote') && h('button', { onclick: () => edit(page) }, 'Add a remote')),
    h('div', { class: 'card' }, page.remotes.length > 0
      ? table({ label: 'Remotes', kind: 'remotes', columns: columns(page), items: page.remotes, key: (r) => r.name })
      : empty('There are no remotes yet. A remote is a name for a folder and its credentials.')),
  ];
}

const columns = (page) => [
  ['Name', 'name', (r) => [
    may(listEntries) ? link(address('files', null, { from: `${r.name}:` }), r.name) : r.name,
    h('small', {}, pathView(r.url), r.s3?.endpoint && ` at ${r.s3.endpoint}`)]],
  ['Login', 'labeled', (r) => [r.user, r.secretKind].filter(Boolean).join(', ') || 'none'],
  ['Access', 'time labeled', (r) => (r.readOnly ? 'read-only' : 'read and write')],
  ['Status', 'status', (r) => (r.error ? failed(explain(r.error)) : page.tests.get(version(r)) ?? badge('idle', 'Not tested'))],
  ['Action', 'action', (r) => h('div', { class: 'buttons' },
    may(listEntries) && h('button', { 'aria-label': `Test ${r.name}`, onclick: () => test(page, r) }, 'Test'),
    may('RemoteService/UpdateRemote') && h('button', { 'aria-label': `Edit ${r.name}`, onclick: () => edit(page, r) }, 'Edit'),
    actionButton(page, {
      text: 'Remove', subject: r.name, method: 'RemoteService/DeleteRemote', request: { name: r.name },
      confirm: { text: 'This removes the name and its credentials. The files are kept.' },
    }))],
];

// The result of a test holds only for the settings that were tested.
const version = (remote) => `${remote.name} ${remote.updateTime}`;

const passed = () => badge('completed', 'Can be listed');
const failed = (message) => [badge('failed', 'Failed'), h('small', { role: 'alert' }, message)];

async function edit(page, remote) {
  const onTested = (saved) => page.tests.set(version(saved), passed());
  if (await editRemote(remote, { onTested })) page.reload();
}

async function test(page, remote) {
  const show = (status) => {
    page.tests.set(version(remote), status);
    page.draw();
  };
  show(badge('running', 'Testing'));
  try {
    await listFolder(`${remote.name}:`, { limit: 0, signal: page.closed });
    show(passed());
  } catch (error) {
    if (!(error instanceof Failure) && !page.closed.aborted) throw error;
    show(failed(error.message));
  }
}

// The overview of all namespaces, which operators and root see until they select one.

import { Failure, call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { caller, namespaceAddress } from '../lib/session.js';
import { badge } from '../lib/widgets.js';
import { workRows } from './rows.js';
import { attentionOf } from './summary.js';

const pageSize = 1000;

// The counts by namespace outlive a page, so that searching and filtering do not read them again.
const namespaces = new Map();

// The interval grows with the number of namespaces, which bounds the load on the server.
const interval = () => 1000 * Math.max(10, 2 * caller.namespaces.length);

export const showsNamespaces = () => ['operator', 'root'].includes(caller.role) && caller.namespaces.length > 1
  && !new URLSearchParams(location.search).get('namespace');

// readNamespace counts attention in the same way as the Activity screen of that namespace.
async function readNamespace(page, name, signal) {
  const ask = (method, request) => call(method, request, signal, name);
  const [summary, held, ...lists] = await Promise.all([
    ask('TransferService/GetSummary', {}),
    ask('TransferService/ListTransfers', { statuses: ['PAUSED', 'IDLE'], topLevel: true, newestFirst: true }),
    ask('SyncService/ListSyncs', { pageSize, orderBy: 'create_time desc' }),
    ask('CompletionService/ListCompletionGroups', { pageSize, orderBy: 'create_time desc' }),
    ask('GroupService/ListGroups', { pageSize, orderBy: 'create_time desc' }),
    ask('TaskService/ListTasks', { pageSize, needsAttention: true }),
    ask('WarmService/ListWarmSets', { pageSize }),
  ]);
  const work = Object.assign({}, ...lists);
  const other = { summary, work, lists: { held, active: held }, query: page.query, unfolded: new Map() };
  const running = summary.transfers.RUNNING + work.syncs.filter(({ status }) => status === 'RUNNING').length;
  return { attention: attentionOf(other, workRows(other)), running };
}

async function loadNamespaces(page, _, signal) {
  for (const name of caller.namespaces) {
    const time = Date.now();
    if (time - namespaces.get(name)?.time < interval() / 2) continue;
    try {
      namespaces.set(name, { time, ...await readNamespace(page, name, signal) });
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      namespaces.set(name, { time, error }); // one namespace must not hide the others
    }
    page.changed();
  }
}

export const namespaceSource = { load: loadNamespaces, interval, due: () => 0 };

function stateOf({ attention, running, error }) {
  if (error) return h('span', { class: 'warn' }, error.message);
  if (!attention) return h('span', { class: 'soft' }, 'Loading …');
  const needs = `${attention.text} ${attention.all === 1 ? 'needs' : 'need'} attention`;
  return [
    attention.all > 0 ? badge(attention.errors > 0 ? 'failed' : 'attention', needs) : h('span', { class: 'soft' }, 'No action needed'),
    running > 0 && h('span', { class: 'soft' }, `${count(running, 'job')} running`),
  ];
}

export function namespacesView() {
  const rows = caller.namespaces.map((name) => ({ name, ...namespaces.get(name) }));
  rows.sort((a, b) => Number(b.attention?.all > 0) - Number(a.attention?.all > 0));
  return h('section', { key: 'namespaces', class: 'card pad namespaces' },
    h('h2', {}, 'All namespaces'),
    h('ul', {}, rows.map((row) => h('li', { key: row.name }, h('a', { href: namespaceAddress(row.name, 'activity') }, row.name), stateOf(row)))),
    h('p', { class: 'soft' }, `The activity below is for the namespace ${caller.namespace}.`));
}

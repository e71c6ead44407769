// The nodes of the cluster and their load.

import { call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capitalized } from '../lib/format.js';
import { actionButton, badge, bar, table } from '../lib/widgets.js';

const pollInterval = 1000; // ms
const tones = { ALIVE: 'running', DEAD: 'failed', SUSPECT: 'attention' };
const impairments = {
  'no-store': 'cannot use the state store',
  'cut-off': 'cannot reach most other nodes',
  'no-root': 'cannot use a file root',
  'no-route': 'cannot reach a server that other nodes reach',
  shortage: 'lacks disk space or memory',
  outdated: 'needs an upgrade',
};

export const title = () => 'Nodes';

export async function run(page) {
  page.nodes = (await call('ClusterService/ListNodes', {}, page.signal)).nodes;
  page.ready();
  await page.sleep(pollInterval);
}

export function view(page) {
  return [
    h('h1', {}, 'Nodes'),
    table({ label: 'Nodes of the cluster', kind: 'nodes', columns: columns(page), items: page.nodes, key: (n) => n.name }),
    h('p', {}, 'Drain and Cordon move the transfers of a node to the other nodes. If no other node can take them, '
      + 'a cordoned node finishes the running transfers and pauses the rest.'),
  ];
}

const columns = (page) => [
  ['Name', 'name', (n) => [n.name, h('small', {}, n.apiAddr)]],
  ['Status', 'status', (n) => [badge(tones[n.state] ?? 'paused', capitalized(n.state)), n.cordoned && h('small', {}, 'cordoned'), impairment(n)]],
  ['Load', 'progress', load],
  ['Running', 'number labeled', (n) => (n.transfers?.running ?? 0).toLocaleString()],
  ['Queued', 'number labeled', (n) => (n.transfers?.queued ?? 0).toLocaleString()],
  ['Shards', 'shards number labeled', (n) => String(n.shards)],
  ['Version', 'labeled', (n) => n.version],
  ['Action', 'action', (n) => h('div', { class: 'buttons' }, buttons(page, n))],
];

const impairment = (n) => n.impairment && h('small', { class: 'bad', title: n.cause ?? '' }, impairments[n.impairment] ?? n.impairment);

// A node may not have reported its load yet.
function load(n) {
  if (!n.load || n.state === 'DEAD') return null;
  const { slots, freeSlots, waiting } = n.load;
  const used = slots - freeSlots;
  return [
    bar(`Slots in use on ${n.name}`, used, slots, waiting > 0 && 'attention'),
    h('small', {}, `${used} of ${slots} slots in use${waiting > 0 ? `, ${waiting.toLocaleString()} waiting` : ''}`),
  ];
}

function buttons(page, { name, state, cordoned }) {
  const button = (text, confirm) => actionButton(page, { text, subject: name, method: `ClusterService/${text}Node`, request: { name }, confirm });
  if (cordoned || state === 'DRAINING') return button('Uncordon');
  return state !== 'DEAD' && [button('Cordon'), button('Drain', { text: 'Its transfers resume on the other nodes.' })];
}

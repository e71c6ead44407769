// The servers and buckets in use, with their limits.

import { call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { badge, empty, table } from '../lib/widgets.js';

const pollInterval = 2000; // ms

export const title = () => 'Hosts';

export async function run(page) {
  page.hosts = (await call('ClusterService/ListHosts', {}, page.signal)).hosts;
  page.ready();
  await page.sleep(pollInterval);
}

export function view(page) {
  const key = (host) => `${host.name} ${host.scope}`;
  return [
    h('h1', {}, 'Hosts'),
    h('p', {}, 'The limits apply to all nodes together. Set them under ', h('code', {}, 'hosts'), ' in the configuration file.'),
    page.hosts.length > 0 ? table({ label: 'Servers and buckets in use', kind: 'hosts', columns, items: page.hosts, key })
      : empty('No server or bucket is in use.'),
  ];
}

const columns = [
  ['Name', 'name', (host) => [host.name, host.scope && h('small', {}, host.scope)]],
  ['Status', 'status', status],
  ['Connections', 'number labeled', (host) => usage(host.connections, host.allowed?.connections)],
  ['Requests/s', 'number labeled', (host) => usage(host.requestRate, host.allowed?.requestRate)],
  ['Refusals/min', 'number labeled', (host) => number(host.refusals)],
  ['Waiting', 'labeled', waiting],
];

const number = (n) => n.toLocaleString(undefined, { maximumFractionDigits: n < 1 ? 3 : 1 });
const usage = (used, allowed) => (allowed ? `${number(used)} of ${number(allowed)}` : number(used));

function status({ limitedBy }) {
  if (!limitedBy) return badge('running', 'Available');
  return [badge('attention', 'Limited'), h('small', {}, `by ${limitedBy}`)];
}

function waiting(host) {
  const counts = new Map();
  for (const { namespace, transfers, requests } of host.waiting) {
    counts.set(namespace, (counts.get(namespace) ?? 0) + transfers + requests);
  }
  return [...counts].map(([namespace, n]) => `${namespace}: ${number(n)}`).join(', ') || 'none';
}

// The servers and buckets in use, with their limits.

import { panel } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { bar, empty, statusIcon, table } from '../lib/widgets.js';

export function hostsPanel(hosts) {
  const beside = h('small', {}, 'The limits apply to all nodes together. Set them under ', h('code', {}, 'hosts'), ' in the configuration file.');
  const list = table({ label: 'Servers and buckets in use', columns, items: hosts, key: (host) => `${host.name} ${host.scope}` });
  return panel({ kind: 'hosts', title: 'Hosts', beside }, hosts.length > 0 ? list : empty('No server or bucket is in use.'));
}

const columns = [
  ['Server or bucket', 'name', name],
  ['Connections', 'number labeled', (host) => usage(host, 'Connections', host.connections, host.allowed?.connections)],
  ['Requests per second', 'number labeled', (host) => usage(host, 'Requests', host.requestRate, host.allowed?.requestRate)],
  ['Refusals/min', 'number num labeled', (host) => number(host.refusals)],
  ['Waiting', 'num labeled', waiting],
  ['Held back by', 'cause labeled', cause],
];

const number = (n) => n.toLocaleString(undefined, { maximumFractionDigits: n < 1 ? 3 : 1 });

function name({ name: text, scope, limitedBy }) {
  const tone = limitedBy === 'refusals' ? 'attention' : limitedBy ? 'running' : 'completed';
  return h('div', { class: 'marked' }, statusIcon(tone), h('span', {}, text, scope && h('small', {}, ` ${scope}`)));
}

function usage(host, what, used, allowed) {
  const gauge = allowed ? bar(`${what} to ${host.name}`, used, allowed, host.limitedBy === 'refusals' && 'warn') : h('span', { class: 'soft' }, 'No limit');
  return h('span', { class: 'usage' }, gauge, h('span', {}, number(used), allowed > 0 && h('span', { class: 'soft' }, ` of ${number(allowed)}`)));
}

// cause names the setting too, which an operator needs in order to change it.
function cause({ limitedBy, allowed }) {
  if (limitedBy === 'refusals') return 'Rejected requests, which made godwit slow down';
  if (limitedBy === 'request-rate') return `Its limit of ${number(allowed.requestRate)} requests per second (request-rate)`;
  if (limitedBy === 'host-connections') return `Its limit of ${count(allowed.connections, 'connection')} (host-connections)`;
  return limitedBy;
}

function waiting(host) {
  const counts = new Map();
  for (const { namespace, transfers, requests } of host.waiting) {
    counts.set(namespace, (counts.get(namespace) ?? 0) + transfers + requests);
  }
  return [...counts].map(([namespace, n]) => `${namespace}: ${number(n)}`).join(', ') || '0';
}

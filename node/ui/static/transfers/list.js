// The list of transfers. The parameters of its address are those of GET /v1/transfers.

import { connectionLost, watch } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { age, capitalized, decoded, moment, speed } from '../lib/format.js';
import { observe, rate } from '../lib/rate.js';
import { may } from '../lib/session.js';
import { address, bar, chart, chip, empty, link, pager, searchBox, table } from '../lib/widgets.js';
import { troubledSyncs, watchSyncs } from '../syncs/attention.js';
import { isCopyName } from '../syncs/title.js';
import { buttons } from './actions.js';
import { amount, destination, name, percent, statusBadge, statusText, timeLeft, total, why } from './describe.js';
import { downloadButton } from './download.js';
import { Selection } from './selection.js';

const statuses = ['RUNNING', 'QUEUED', 'PAUSED', 'IDLE', 'FAILED', 'COMPLETED', 'CANCELED'];
const orders = [['', 'Newest first'], ['create_time', 'Oldest first'], ['finish_time desc', 'Recently finished'], ['size desc', 'Largest first'], ['id', 'By ID']];
const groupFilters = [['group', 'Transfer group'], ['completionGroup', 'Completion group']];
const minute = 60_000;
let totalRates = []; // samples of the last minute

export const title = () => 'Transfers';

export async function run(page) {
  page.selection ??= new Selection(page);
  watchSyncs(page);
  const query = new URLSearchParams(page.params);
  query.delete('kind');
  if (!query.has('orderBy')) query.set('newestFirst', 'true');
  for await (const { summary, page: list, transfer } of watch('transfers', query, page.signal)) {
    if (summary) {
      page.summary = summary;
      const now = performance.now();
      totalRates = [...totalRates.filter((m) => now - m.now < minute), { now, rate: Object.values(summary.rates).reduce((sum, n) => sum + Number(n), 0) }];
    }
    if (list) {
      const known = new Map(page.transfers?.map((t) => [t.id, t]));
      page.transfers = list.transfers.map((t) => track(t, known.get(t.id)));
      page.next = list.nextPageToken;
      page.ready();
    }
    if (transfer) page.transfers = page.transfers.map((t) => (t.id === transfer.id ? track(transfer, t) : t));
    page.changed();
  }
  throw connectionLost();
}

// track records the speed of a transfer, and its previous node if it has moved.
function track(t, previous) {
  const [node, last] = [t.owner?.node, previous?.owner?.node];
  t.previousNode = node && last && node !== last ? last : previous?.previousNode;
  observe(t);
  return t;
}

// filtered returns the address of the first page with changed parameters.
const filtered = (params, changes) => address('transfers', null, { ...Object.fromEntries(params), pageToken: '', ...changes });

export function view(page) {
  const { params, transfers } = page;
  return [
    h('h1', {}, 'Transfers'),
    filters(page),
    params.has('needsAttention') && troubledSyncs(page),
    tools(page),
    h('p', {}, groupFilters.map(([key, label]) => params.get(key)
      && [`${label} ${params.get(key)} `, h('a', { href: filtered(params, { [key]: '' }) }, 'Show all'), ' '])),
    transfers.length > 0 ? table({ label: 'Transfers', kind: 'transfers', columns: columns(page), items: transfers, key: (t) => t.id }) : nothing(params),
    pager('transfers', params, page.next),
    page.selection.bar(),
  ];
}

function filters(page) {
  const { params, summary } = page;
  const troubled = summary.needsAttention + page.troubledSyncs.length;
  const all = Object.values(summary.transfers).reduce((sum, n) => sum + n, 0);
  const attention = params.has('needsAttention');
  const byStatus = (text, n, status) => {
    const current = !attention && status === (params.get('status') ?? '');
    return (n > 0 || current || !status) && chip(text, n, filtered(params, { needsAttention: '', attentionCode: '', status }), current);
  };
  const byCode = ([code, n]) => {
    const current = code === params.get('attentionCode');
    return chip(code, n, filtered(params, { attentionCode: current ? '' : code }), current);
  };
  return [
    h('nav', { class: 'filters', 'aria-label': 'Transfers by status' },
      byStatus('All', all, ''),
      statuses.map((status) => byStatus(statusText(status), summary.transfers[status] ?? 0, status)),
      (attention || troubled > 0) && chip('Needs attention', troubled, filtered(params, { needsAttention: 'true', status: '' }), attention)),
    attention && h('nav', { key: 'codes', class: 'filters', 'aria-label': 'Transfers by error' }, Object.entries(summary.attentionCodes).map(byCode)),
  ];
}

function tools(page) {
  const { params, summary } = page;
  const rates = Array.from({ length: 61 }, (_, i) => totalRates.findLast((m) => performance.now() - m.now >= minute - i * 1000)?.rate ?? 0);
  return h('div', { class: 'tools' },
    searchBox(page, 'Search in names, URLs and IDs', (search) => filtered(params, { search })),
    h('select', { 'aria-label': 'Sort order', onchange: (e) => location.assign(filtered(params, { orderBy: e.target.value })) },
      orders.map(([value, text]) => h('option', { value, selected: value === (params.get('orderBy') ?? '') }, text))),
    h('span', { class: 'number' }, rateText(summary.rates)), chart(rates, 'trend'),
    summary.incomplete && h('span', { class: 'attention' }, 'Transfers that are moving to another node are not counted.'));
}

function nothing(params) {
  if (params.size > 0) return empty('Nothing matches. ', h('a', { href: '#/transfers' }, 'Show all transfers'));
  return empty('There are no transfers yet. ', may('TransferService/CreateTransfer') && h('a', { href: '#/add' }, 'Add a download'));
}

const columns = (page) => [
  [page.selection.headerBox(), 'pick', (t) => page.selection.rowBox(t)],
  ['Name', 'name', (t) => [link(address('transfers', t.id), name(t)), ends(t)]],
  ['Status', 'status', (t) => [statusBadge(t), h('small', {}, why(t))]],
  ['Progress', 'progress', (t) => [
    total(t) !== undefined && t.status !== 'CANCELED' && bar(`Progress of ${name(t)}`, percent(t), 100), h('small', { class: 'number' }, amount(t))]],
  ['Speed', 'speed number', (t) => rate(t) !== undefined && speed(rate(t))],
  ['Time left', 'left number labeled', (t) => timeLeft(t, rate(t))],
  ['Age', 'age number labeled', (t) => h('span', { title: moment(t.createTime) }, age(t.createTime))],
  ['Group', 'group labeled', (t) => groupFilters.map(([key, label]) => t[key]
    && h('a', { href: filtered(page.params, { [key]: t[key] }), title: `${label} ${t[key]}` }, t[key]))],
  ['Node', 'node labeled', (t) => t.owner?.node && [
    h('span', { key: t.owner.node, class: t.previousNode && 'moved', title: t.owner.node }, t.owner.node), t.previousNode && h('small', {}, `was ${t.previousNode}`)]],
  ['Action', 'action', (t) => [buttons(page, [t], { names: ['Start', 'Pause', 'Resume', 'Retry'] }), downloadButton(page, t)]],
];

// ends names both ends of a transfer by their server, bucket or folder, and its sync.
function ends(t) {
  const source = t.upload?.form ? 'a form' : t.upload?.spooled ? 'a stream' : shortPlace(t.source?.url);
  return [
    h('small', { title: t.source?.url }, `${capitalized(t.kind)} from `, source),
    h('small', { title: destination(t) }, 'to ', shortPlace(destination(t))),
    t.sync && h('small', {}, isCopyName(t.sync)
      ? h('a', { href: address('copies', t.sync) }, 'part of a copy or move') : ['for the sync ', h('a', { href: address('syncs', t.sync) }, t.sync)]),
  ];
}

// shortPlace is the scheme and host of a URL, or the last two folders of a local file.
function shortPlace(url = '') {
  const [scheme, , host, ...path] = url.split('/');
  if (scheme !== 'file:') return host && `${scheme}//${host}`;
  const folders = path.slice(0, -1);
  return `${folders.length > 2 ? '…' : ''}/${decoded(folders.slice(-2).join('/'))}`;
}

function rateText({ download = 0, upload = 0, copy = 0 }) {
  const copies = Number(copy) > 0 ? `, copies ${speed(copy)}` : '';
  return `↓ ${speed(download)}  ↑ ${speed(upload)}${copies}`;
}

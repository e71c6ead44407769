// Activity: transfers, copies, syncs, groups and warm sets in one list, with what needs attention first.

import { h } from '../lib/dom.js';
import { nodes } from '../lib/nodes.js';
import { may, need } from '../lib/session.js';
import { empty } from '../lib/widgets.js';
import { follow } from './feed.js';
import { namespacesView, showsNamespaces } from './namespaces.js';
import { changed, kinds, pageSize, parseQuery } from './query.js';
import { arrange, workRows } from './rows.js';
import { Selection } from './selection.js';
import { attentionOf, summaryView } from './summary.js';
import { sectionTable } from './table.js';
import { toolsView } from './tools.js';

const emptySections = {
  attention: 'Nothing needs attention.',
  running: 'Nothing is running.',
  scheduled: 'Nothing is scheduled.',
  ended: 'Nothing has finished recently.',
};

const command = (text) => h('code', {}, `godwit ${text}`);
const hints = {
  groups: ['A transfer group sets the order of its transfers, and a completion group runs a task when they have finished. Create one with ',
    command('group create'), ' or ', command('completion create'), '.'],
  warm: ['A warm set downloads a list of URLs on a schedule. Create one with ', command('warm create NAME --manifest URL --to DEST'), '.'],
};

export const title = () => 'Activity';

export function run(page) {
  need('TransferService/ListTransfers', 'list transfers');
  page.query = parseQuery(page.params);
  page.selection ??= new Selection(page);
  return follow(page);
}

export function view(page) {
  const work = workRows(page);
  const attention = attentionOf(page, work);
  const { parts, moreWork } = arrange(page, [...work, ...page.files ?? []]);
  const cluster = isCluster(parts);
  const unused = work.length === 0 && Object.values(page.summary.transfers).every((n) => n === 0);
  page.selection.offer(parts);
  return h('div', { key: 'activity', class: 'activity' },
    h('h1', { class: 'unseen' }, 'Activity'),
    showsNamespaces() && namespacesView(),
    !unused && summaryView(page, attention),
    h('section', { key: 'list', class: 'card' },
      toolsView(page, attention),
      parts.map((part, i) => sectionTable(page, part, { first: i === 0, cluster })),
      parts.length === 0 && nothing(page)),
    page.summary.incomplete && h('p', { key: 'incomplete', class: 'warn' }, 'Transfers that are moving between nodes are not counted.'),
    page.workIsCut && h('p', { key: 'cut', class: 'soft' }, 'Only the newest 1,000 syncs and groups are listed. Search to find older ones.'),
    pager(page, moreWork),
    page.selection.bar());
}

// A caller who may not list the nodes sees them only in the rows.
function isCluster(parts) {
  if (nodes.length > 0) return nodes.length > 1;
  const rows = parts.flatMap((part) => part.rows).flatMap((row) => [row, ...row.members ?? []]);
  return new Set(rows.flatMap((row) => [row.node, row.formerNode]).filter(Boolean)).size > 1;
}

function nothing({ query: { kind, section, search, filter }, files }) {
  const showAll = h('a', { href: '#/activity' }, 'Show everything');
  if (search && !files) return empty('Searching the latest copies and syncs …');
  if (search) return empty('Nothing matches. Only the latest files of copies and syncs are searched; open one to see all its files. ', showAll);
  if (Object.keys(filter).length > 0) return empty('Nothing matches. ', showAll);
  if (section) return empty(`${emptySections[section]} `, showAll);
  const hint = hints[kind] ?? (may('TransferService/CreateTransfer')
    && [h('a', { href: '#/add' }, 'Start a download, a copy or a sync'), '. It continues when you close this page.']);
  return h('div', { key: 'nothing', class: 'empty' },
    h('h2', {}, kind ? `There are no ${kinds[kind].toLowerCase()} yet.` : 'There is no current, scheduled or recent activity.'),
    h('p', {}, hint));
}

function pager({ query, lists }, moreWork) {
  const pageToken = lists.page?.nextPageToken;
  return h('p', { key: 'pages', class: 'pages' },
    (query.pageToken || query.skip > 0) && h('a', { href: changed(query, {}) }, 'First page'),
    (pageToken || moreWork) && h('a', { href: changed(query, { pageToken, skip: query.skip + pageSize }) }, 'Next page'));
}

// Completion groups with their deliveries, and transfer groups with their order.

import { Failure, call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capitalized, count, lower, tally } from '../lib/format.js';
import { actionButton, address, badge, bar, link, timeline } from '../lib/widgets.js';
import { name } from '../transfers/describe.js';

const pollInterval = 2000; // ms
const maxMembers = 100; // in the order of a transfer group

export const title = () => 'Groups';

export async function run(page) {
  page.expanded ??= new Map(); // functions that load the expanded parts, by key
  const { signal } = page;
  const loadPart = async ([key, load]) => {
    try {
      return [key, await load(signal)];
    } catch (error) {
      if (!(error instanceof Failure) || error.transient) throw error;
      return [key, undefined]; // the group was deleted
    }
  };
  const [completion, transfer, parts] = await Promise.all([
    call('CompletionService/ListCompletionGroups', {}, signal), call('GroupService/ListGroups', {}, signal), Promise.all([...page.expanded].map(loadPart))]);
  Object.assign(page, { completion: completion.completionGroups, groups: transfer.groups, parts: new Map(parts), more: completion.nextPageToken || transfer.nextPageToken });
  page.ready();
  await page.sleep(pollInterval);
}

// loadOrder returns the first members of a group in the order in which they run.
async function loadOrder(group, signal) {
  const [{ members }, { transfers }] = await Promise.all([
    call('GroupService/GetGroup', { name: group }, signal), call('TransferService/ListTransfers', { group, statuses: ['IDLE', 'QUEUED', 'RUNNING', 'PAUSED'] }, signal)]);
  const names = new Map(transfers.map((t) => [t.id, name(t)]));
  return members.order.slice(0, maxMembers).map((id) => ({ id, text: names.get(id) ?? id }));
}

export function view(page) {
  const section = (heading, text, groups, describe) => h('section', {},
    h('h2', {}, heading), h('p', {}, text), groups.length > 0 ? groups.map((g) => describe(page, g)) : h('p', {}, 'There are none yet.'));
  return [
    h('h1', {}, 'Groups'),
    section('Completion groups', 'A completion group runs a task, such as a webhook, when all its transfers have finished.', page.completion, completionGroup),
    section('Transfer groups', 'A transfer group sets the order of its transfers, and how many run at a time.', page.groups, transferGroup),
    page.more && h('p', {}, 'To list all groups: ', h('code', {}, 'godwit completion ls'), ', ', h('code', {}, 'godwit group ls')),
  ];
}

function expandButton(page, key, text, subject, load) {
  const onclick = () => {
    if (!page.expanded.delete(key)) page.expanded.set(key, load);
    page.reload();
  };
  return h('button', { key: 'expand', 'aria-expanded': String(page.expanded.has(key)), 'aria-label': `${text} of ${subject}`, onclick }, text);
}

function completionGroup(page, g) {
  const { total, completed, failed, canceled } = g.members;
  const finished = completed + failed + canceled;
  const key = `completion/${g.id}`;
  const task = page.parts.get(key);
  const button = (text, method, id = g.id) => actionButton(page, { text, subject: g.id, method, request: { id } });
  return h('div', { key, class: 'set' },
    h('h3', {}, link(address('transfers', null, { completionGroup: g.id }), g.id)),
    badge({ DONE: 'completed', FAILED: 'failed' }[g.status], capitalized(g.status)),
    bar(`Finished transfers of ${g.id}`, finished, total),
    h('span', {}, [`${finished} of ${count(total, 'transfer')} finished`, tally({ failed, canceled })].filter(Boolean).join(', ')),
    g.task && h('span', {}, `Delivery: ${lower(g.task.status)} after ${count(g.task.attempts, 'attempt')}`),
    g.error && h('span', { class: 'bad' }, g.error.message),
    h('p', { class: 'buttons' },
      g.status === 'OPEN' && button('Enable', 'CompletionService/EnableCompletionGroup'),
      failed > 0 && ['DONE', 'FAILED'].includes(g.status) && button('Retry failed', 'CompletionService/RetryCompletionGroup'),
      ['SUCCEEDED', 'DEAD_LETTER'].includes(g.task?.status) && button('Redeliver', 'TaskService/RedeliverTask', g.task.id),
      g.task && expandButton(page, key, 'Deliveries', g.id, (signal) => call('TaskService/GetTask', { id: g.task.id }, signal))),
    task && timeline(task.attemptHistory.map((a) => [a.startTime, `${a.node} to ${task.target}: ${a.error?.message ?? (a.statusCode ? `status ${a.statusCode}` : 'succeeded')}`])));
}

function transferGroup(page, g) {
  const { total, running, queued, paused } = g.members;
  const key = `transfer/${g.name}`;
  const order = page.parts.get(key);
  const verb = g.paused ? 'Resume' : 'Pause';
  const moveButton = (text, member, where, other) => other && actionButton(page, {
    text, subject: member.text, method: 'GroupService/MoveTransfer', request: { name: g.name, id: member.id, where, other: other.id },
  });
  return h('div', { key, class: 'set' },
    h('h3', {}, link(address('transfers', null, { group: g.name }), g.name)),
    g.paused ? badge('paused', 'Paused') : badge('running', 'Active'),
    h('span', {}, g.behavior === 'SERIALIZED' ? 'one at a time' : g.limit > 0 ? `${g.limit} at a time` : 'no limit'),
    h('span', {}, `${running} running, ${queued} queued, ${paused} paused`),
    h('p', { class: 'buttons' },
      actionButton(page, { text: verb, subject: g.name, method: `GroupService/${verb}Group`, request: { name: g.name } }),
      total > 0 && expandButton(page, key, 'Order', g.name, (signal) => loadOrder(g.name, signal))),
    order && h('ol', { class: 'order' }, order.map((member, i) => h('li', { key: member.id },
      link(address('transfers', member.id), member.text), moveButton('Up', member, 'BEFORE', order[i - 1]), moveButton('Down', member, 'AFTER', order[i + 1])))));
}

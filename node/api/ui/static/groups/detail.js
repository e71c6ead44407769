// One completion group: its members, and the deliveries of its task.

import { call } from '../lib/api.js';
import { card, dateText, figures, head, labelLinks, panel, split, steps } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { count, duration, moment, secondsBetween } from '../lib/format.js';
import { address, badge, bar, facts, link, table } from '../lib/widgets.js';
import { completionStatus, finishedMembers, groupButton, groupEnded, groupPercent, retryButton, withTask } from './describe.js';
import { members } from './members.js';
import { attemptText, groupSteps, loadTask, redeliverButton, taskEnded } from './steps.js';

const pollInterval = 2000; // ms

export const title = (page) => page.id;

export async function run(page) {
  const { id, signal } = page;
  // The group is read first, so that the members of a group that has ended are in their final state.
  page.group = await call('CompletionService/GetCompletionGroup', { id }, signal);
  page.transfers = (await call('TransferService/ListTransfers', { completionGroup: id }, signal)).transfers;
  const { task } = page.group;
  await loadTask(page, task?.id);
  page.ready();
  const settled = groupEnded(page.group) && (!page.task || (taskEnded(page.task) && task.status === page.task.status));
  await page.sleep(settled ? undefined : pollInterval);
}

export function view(page) {
  const { group: g, task } = page;
  const [, tone, text] = completionStatus(withTask(g, task));
  const buttons = [g.status === 'OPEN' && groupButton(page, g, 'Enable'), retryButton(page, g), redeliverButton(page, g.id)];
  return [
    head({ name: g.id, tags: badge(tone, text), route: ['Completion group'], buttons }),
    split(
      [progress(g, page.transfers), members(page.transfers, { completionGroup: g.id }), deliveries(task)],
      [card(groupEnded(g) ? 'What happened' : 'What happens next', steps(groupSteps(g, task))), details(g)]),
  ];
}

function progress(g, transfers) {
  const { total, failed, canceled } = g.members;
  return h('section', { key: 'progress', class: 'card pad note' },
    figures([
      ['Finished', finishedMembers(g).toLocaleString(), `of ${count(total, 'transfer')}`],
      ['Failed', failed.toLocaleString()],
      ['Canceled', canceled > 0 && canceled.toLocaleString()],
      ['Took', g.finishTime && duration(secondsBetween(g.createTime, g.finishTime))],
    ]),
    bar(`Progress of ${g.id}`, groupPercent(g, transfers), 100));
}

function deliveries(task) {
  const attempts = task?.attemptHistory.toReversed() ?? [];
  const severalNodes = attempts.some(({ node }) => node !== attempts[0].node);
  const columns = [
    ['Time', 'number soft', (a) => moment(a.startTime)],
    severalNodes && ['Node', 'labeled', (a) => a.node],
    ['Result', 'name', (a) => (a.endTime || a.error ? attemptText(a) : 'In progress')],
  ];
  return attempts.length > 0 && panel({ kind: 'deliveries', title: 'Deliveries', beside: h('small', {}, task.target) },
    table({ label: 'Deliveries', kind: 'timeline', columns: columns.filter(Boolean), items: attempts }));
}

const details = (g) => card('Details', facts([
  ['Created', dateText(g.createTime)],
  ['Enabled', g.enableTime && dateText(g.enableTime)],
  ['Deadline', g.deadline && dateText(g.deadline)],
  ['Retry of', g.parent && link(address('sets', g.parent), g.parent)],
  ['Labels', labelLinks(g.labels, (search) => ({ kind: 'groups', search }))],
  ['Task', g.task && h('code', {}, g.task.id)],
]));

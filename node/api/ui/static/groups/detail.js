// One completion group: its members, its retries, and the deliveries of its task.

import { card, dateText, figures, head, labelLinks, panel, split, steps } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { count, duration, moment, secondsBetween, sum } from '../lib/format.js';
import { badge, bar, facts, table } from '../lib/widgets.js';
import { editButton } from '../transfers/edit.js';
import { completionStatus, enableButton, finishedMembers, groupEnded, groupPercent, retryButton, withTask } from './describe.js';
import { loadCurrent, loadOriginal } from './load.js';
import { firstMembers, members } from './members.js';
import { attemptText, groupSteps, loadTask, redeliverButton, taskEnded } from './steps.js';

const pollInterval = 2000; // ms

export const title = (page) => page.group.id;

export async function run(page) {
  const { id, signal } = page;
  page.limit ??= firstMembers;
  const g = await loadCurrent(await loadOriginal(id, signal), page.limit, signal);
  // A task that was not delivered matters more than that of a later retry.
  const task = g.rounds.find((round) => round.task && round.task.status !== 'SUCCEEDED')?.task ?? g.task;
  await loadTask(page, task?.id);
  page.group = g;
  page.ready();
  const delivered = !page.task || (taskEnded(page.task) && task.status === page.task.status);
  const mayChange = !groupEnded(g) || g.members.failed > 0 || g.members.waitingOn.length > 0;
  await page.sleep(delivered && !mayChange && !g.attention ? undefined : pollInterval);
}

export function view(page) {
  const { group: g, task } = page;
  const [, tone, text] = completionStatus(withTask(g, task));
  const buttons = [enableButton(page, g), retryButton(page, g), redeliverButton(page, g.id)];
  const filter = g.rounds.length === 1 && { completionGroup: g.id };
  return [
    head({ name: g.id, tags: badge(tone, text), route: ['Completion group'], buttons }),
    split(
      [progress(g), members(page, filter, (t) => t.status === 'FAILED' && editButton(page, t)), deliveries(task)],
      [card(groupEnded(g) ? 'What happened' : 'What happens next', steps(groupSteps(g, task))), details(g)]),
  ];
}

// The wait for somebody to retry a group does not count toward its duration.
const secondsOf = ({ createTime, finishTime }) => (finishTime ? secondsBetween(createTime, finishTime) : 0);

function progress(g) {
  const { total, failed, canceled } = g.members;
  return h('section', { key: 'progress', class: 'card pad note' },
    figures([
      ['Finished', finishedMembers(g).toLocaleString(), `of ${count(total, 'transfer')}`],
      ['Failed', failed.toLocaleString()],
      ['Canceled', canceled > 0 && canceled.toLocaleString()],
      ['Took', g.finishTime && duration(sum(g.rounds, secondsOf))],
    ]),
    bar(`Progress of ${g.id}`, groupPercent(g, g.listed), 100));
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
  ['Retry of', g.parent],
  ['Retries', g.rounds.slice(1).map(({ id }) => id).join(', ')],
  ['Labels', labelLinks(g.labels, (search) => ({ kind: 'groups', search }))],
  ['Task', g.task && h('code', {}, g.task.id)],
]));

// What follows the end of work: its completion group, its task with the deliveries, and its notifications.

import { explain } from '../lib/advice.js';
import { Failure, call } from '../lib/api.js';
import { dateText, meter, step } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { count, relative, tally } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { actionButton, address, link, statusIcon } from '../lib/widgets.js';
import { endedTone, finishedMembers, groupCanceled } from './describe.js';
import { hasDecided, missedPolicy } from './retries.js';

export const taskEnded = (task) => task.status === 'SUCCEEDED' || task.status === 'DEAD_LETTER';

// loadTask sets page.task. A task that has ended is not read again, and one that was deleted is absent.
export async function loadTask(page, id) {
  if (page.task && page.task.id === id && taskEnded(page.task)) return;
  try {
    page.task = id ? await call('TaskService/GetTask', { id }, page.signal) : undefined;
  } catch (error) {
    if (!(error instanceof Failure) || error.transient) throw error;
    page.task = undefined;
  }
}

export function redeliverButton(page, subject) {
  const { task } = page;
  if (!task || !taskEnded(task)) return null;
  const done = () => {
    page.task = { ...task, status: 'PENDING' };
    page.reload();
  };
  return actionButton(page, { text: 'Redeliver', subject, method: 'TaskService/RedeliverTask', request: { id: task.id }, done });
}

// taskStep says what the task of a group, a sync or a transfer does.
export function taskStep({ webhook, exec, submit }, condition) {
  const mark = icon('bolt', 'move');
  if (webhook) return step(mark, `Calls ${webhook.url.replace(/^\w+:\/\//, '')}`, condition);
  if (exec) return step(mark, `Runs the command ${exec}`, condition);
  return submit && step(mark, 'Starts a transfer for each completed file', condition);
}

export function attemptText({ error, statusCode }) {
  if (error) return explain(error);
  return statusCode ? `Status ${statusCode}` : 'Succeeded';
}

// deliveryStep says how far a task has come.
export function deliveryStep(task) {
  if (!task) return null;
  const last = task.attemptHistory.at(-1);
  const problem = task.error && explain(task.error);
  const attempts = count(task.attempts, 'attempt');
  if (task.status === 'SUCCEEDED') {
    const tries = task.attempts > 1 ? `after ${attempts}` : 'at the first attempt';
    return step(statusIcon('completed'), `Delivered ${dateText(task.finishTime)}`, last && `${attemptText(last)} ${tries}`);
  }
  if (task.status === 'DEAD_LETTER') return step(statusIcon('failed'), `Not delivered after ${attempts}`, problem);
  if (!problem) return step(statusIcon('running'), 'Being delivered');
  const next = task.nextAttemptTime && `The next attempt is ${relative(task.nextAttemptTime)}.`;
  return step(statusIcon('attention'), `Not yet delivered after ${attempts}`, problem, next);
}

// notificationSteps fills in the known values of the messages. Once succeeded is known, only the message that was sent remains.
export function notificationSteps(notifications, { succeeded, ...values } = {}) {
  const message = (label, template) => template && [label, h('q', {}, template.replace(/\{(\w+)\}/g, (_, name) => values[name] ?? '…').trim())];
  return notifications.map(({ channel, success, failure }) => step(
    icon('bolt', 'move'),
    `Notifies ${channel}`,
    succeeded !== false && message('On success: ', success),
    succeeded !== true && message('On failure: ', failure)));
}

// noticeOf returns the values for the messages of one round.
function noticeOf(g) {
  const { total, completed, failed, canceled } = g.members;
  if (!hasDecided(g)) return { id: g.id, total };
  const succeeded = !missedPolicy(g) && (g.policy === 'QUORUM' || completed === total);
  const cause = missedPolicy(g) ? g.error.message : `${total - completed} of ${total} transfers did not complete`;
  const status = g.task ? 'TRIGGERED' : g.status; // at the time of the message
  return { id: g.id, total, completed, failed, canceled, succeeded, status, error: succeeded ? '' : cause };
}

// conditionOf says when the task of a completion group fires.
export function conditionOf({ policy, quorum }) {
  if (policy === 'QUORUM') return `as soon as ${count(quorum, 'transfer')} of the group ${quorum === 1 ? 'has' : 'have'} succeeded`;
  return policy === 'ALL_SUCCEEDED' ? 'if all transfers of the group succeed' : 'when all transfers of the group have finished, with any outcome';
}

// groupSteps leads from the members of a completion group to its task. id is the member whose screen is shown.
export function groupSteps(g, task, id) {
  const { total, completed, failed, canceled, waitingOn } = g.members;
  const subject = id ? ['The group ', link(address('sets', g.id), g.id)] : 'The group';
  if (groupCanceled(g)) return [step(statusIcon('canceled'), [subject, ' was canceled'], 'Its task does not run.')];
  const waiting = !hasDecided(g);
  const missed = missedPolicy(g); // the error of a missed policy has the numbers of the members
  const tone = waiting ? 'idle' : missed ? 'failed' : endedTone(g);
  const losses = tally({ failed, canceled });
  const others = total - finishedMembers(g) - 1;
  return [
    step(statusIcon(tone), [subject, waiting ? ' finishes' : ' finished'],
      id && meter('Finished transfers', finishedMembers(g), total),
      missed ? explain(g.error) : `${completed} of ${total} succeeded${losses && `, ${losses}`}.`,
      waiting && waitingOn.includes(id) && `It waits for this file${others > 0 ? ` and ${others} more` : ''}.`,
      g.status === 'OPEN' && 'It accepts more transfers, and does not finish until it is enabled.'),
    taskStep(g, conditionOf(g)),
    deliveryStep(task),
    notificationSteps(g.notifications, noticeOf(g.rounds.at(-1))),
  ];
}

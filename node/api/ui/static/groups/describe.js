// The status of a completion group or a transfer group, and its actions, as Activity and its own screen show them.

import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { count } from '../lib/format.js';
import { may } from '../lib/session.js';
import { actionButton, attemptButton } from '../lib/widgets.js';
import { done, ended, lossesView, percent, total } from '../transfers/describe.js';

const maxChecked = 100; // failed members whose losses are named

export const groupEnded = (g) => g.status === 'DONE' || g.status === 'FAILED';
export const finishedMembers = ({ members }) => members.completed + members.failed + members.canceled;

const sum = (items, valueOf) => items.reduce((result, item) => result + valueOf(item), 0);

// groupPercent is the progress of a completion group, of which listed are some or all members. If the sizes of all are
// known, it counts bytes. Otherwise each member has an equal share, which its bytes fill.
export function groupPercent(g, listed) {
  const sized = listed.filter((t) => total(t) !== undefined);
  const size = sum(sized, total);
  if (sized.length === g.members.total && size > 0) return (100 * sum(sized, (t) => (ended(t) ? total(t) : done(t)))) / size;
  // The list may be older than the group, and a member that has finished since must not count twice.
  const unfinished = sized.filter((t) => g.members.waitingOn.includes(t.id));
  return (100 * finishedMembers(g) + sum(unfinished, percent)) / Math.max(1, g.members.total);
}

// undelivered is the status of a task that needs attention.
export const undelivered = ({ status, attempts }) => `Not ${status === 'DEAD_LETTER' ? '' : 'yet '}delivered after ${count(attempts, 'attempt')}`;

// completionStatus returns the section, the tone and the status of a completion group.
export function completionStatus(g) {
  const section = (usual) => (g.attention ? 'attention' : usual);
  if (g.status === 'OPEN') return g.autoEnableAfter ? ['scheduled', 'scheduled', 'Open'] : [section('scheduled'), 'idle', 'Not enabled'];
  if (g.status === 'ENABLED') return ['running', 'running', 'Running'];
  if (g.task && (g.attention || g.task.status === 'DEAD_LETTER')) return [section('ended'), 'failed', undelivered(g.task)];
  if (g.status === 'TRIGGERED' || ['PENDING', 'RUNNING'].includes(g.task?.status)) return ['running', 'running', 'Running its task'];
  if (g.status === 'FAILED' && g.task?.status !== 'SUCCEEDED') return [section('ended'), 'failed', 'Failed'];
  return ['ended', 'completed', 'Done'];
}

export const groupButton = (page, { id }, text, confirm) => actionButton(page, {
  text, subject: id, method: `CompletionService/${text}CompletionGroup`, request: { id }, confirm,
});

// retryButton asks first if a failed member would replace or remove a file, as the Retry of that transfer does.
export function retryButton(page, g) {
  const method = 'CompletionService/RetryCompletionGroup';
  const retry = async (label) => {
    const request = { completionGroup: g.id, statuses: ['FAILED'], pageSize: maxChecked };
    const { transfers, nextPageToken } = await call('TransferService/ListTransfers', request);
    const losses = lossesView(nextPageToken ? null : transfers);
    if (losses && !await ask({ title: `${label}?`, content: losses, action: 'Retry', danger: true })) return;
    await page.act(label, method, { id: g.id });
  };
  return groupEnded(g) && g.members.failed > 0 && may(method) && attemptButton(page, 'Retry', g.id, retry);
}

// queueStatus returns the section, the tone and the status of a transfer group.
export function queueStatus({ error, paused, members }) {
  if (error) return ['attention', 'failed', 'Failed'];
  if (paused) return ['attention', 'paused', 'Paused'];
  if (members.running > 0) return ['running', 'running', 'Running'];
  if (members.queued > 0) return ['running', 'idle', 'Queued'];
  return members.total > 0 ? ['scheduled', 'scheduled', 'Waiting'] : ['ended', 'idle', 'No unfinished transfers'];
}

// limitOf is the number of members that run at a time, or 0 for any number.
export const limitOf = (g) => (g.behavior === 'SERIALIZED' ? 1 : g.limit);

export function pauseButton(page, { name, paused }) {
  const text = paused ? 'Resume' : 'Pause';
  return actionButton(page, { text, subject: name, method: `GroupService/${text}Group`, request: { name } });
}

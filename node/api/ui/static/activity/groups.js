// Completion groups and transfer groups as rows of Activity. A group shows some of its running members, and unfolds into all.

import {
  completionStatus, deleteButton, enableButton, finishedMembers, groupEnded, groupPercent, limitOf, nextAttempt, outcome, pauseButton, queueStatus,
  retryButton, startTimeOf,
} from '../groups/describe.js';
import { explain } from '../lib/advice.js';
import { dateText } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { count, tally } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { polledRate } from '../lib/rate.js';
import { address } from '../lib/widgets.js';
import { pageOrigin } from '../syncs/describe.js';
import { meter, remark, share } from './cells.js';
import { taskActions } from './tasks.js';
import { transferRow } from './transfers.js';

const maxRunning = 3; // members below a folded group
const maxUnfolded = 20;

function runningMembers({ lists }, field, names) {
  return (lists.active ?? lists.page).transfers.filter((t) => names.includes(t[field]) && t.status === 'RUNNING');
}

const roundIDs = (g) => g.rounds.map(({ id }) => id);

// withMembers completes the row of a group. Its transfers have one of the names in their field, and the first is its own.
function withMembers(page, row, field, names, total) {
  const [name] = names;
  const filter = { [field]: name };
  const running = runningMembers(page, field, names);
  const unfolded = page.unfolded.has(row.key);
  const listed = unfolded && page.parts.get(row.key);
  const brief = page.query.flat ? [] : running.toReversed().slice(0, maxRunning);
  const rates = running.map(polledRate).filter((value) => value !== undefined);
  const nodes = [...new Set(running.map((t) => t.owner?.node))];
  const onclick = () => {
    if (!page.unfolded.delete(row.key)) page.unfolded.set(row.key, filter);
    page.reload();
    page.draw();
  };
  const more = listed ? listed.length > maxUnfolded : brief.length > 0 && running.length > maxRunning;
  const toggle = h('button', { class: 'quiet sm', title: 'Members', 'aria-label': `Members of ${name}`, 'aria-expanded': String(unfolded), onclick }, icon('down'));
  return {
    ...row,
    name,
    kind: 'Group',
    kinds: ['groups'],
    texts: names,
    rate: rates.length > 0 ? rates.reduce((sum, value) => sum + value) : undefined,
    node: nodes.length > 1 ? count(nodes.length, 'node') : nodes[0],
    members: (listed ? listed.slice(0, maxUnfolded) : brief).map((t) => transferRow(page, t)),
    moreMembers: more && h('a', { class: 'link', href: names.length > 1 ? row.href : address('activity', null, filter) }, `Show all transfers of ${name}`),
    toggle: total > 0 && toggle,
    wraps: true,
  };
}

const conditions = { ALL_SUCCEEDED: () => 'when all succeed', QUORUM: ({ quorum }) => `when ${quorum} have succeeded` };

// taskTag says what the task of a completion group does, or has done.
function taskTag(g) {
  const [present, past, object] = (g.webhook && ['Calls', 'Called', g.webhook.url.split('/')[2]])
    || (g.exec && ['Runs', 'Ran', g.exec])
    || (g.submit && ['Starts', 'Started', 'further transfers'])
    || [];
  const condition = conditions[g.policy]?.(g) ?? 'when all have finished';
  const text = g.task?.status === 'SUCCEEDED' ? `${past} ${object}` : `${present} ${object} ${condition}`;
  return present && h('span', { class: 'tag move', title: text }, icon('bolt', 's'), h('bdi', {}, text));
}

// A member that finishes leaves the list of running transfers before the group is read again. Until then, the bar keeps
// its value instead of falling back.
function reachedPercent(page, g) {
  g.reached = Math.max(g.reached ?? 0, groupPercent(g, g.listed && !g.cut ? g.listed : runningMembers(page, 'completionGroup', roundIDs(g))));
  return g.reached;
}

function completionState(page, g, status) {
  const { total, failed, canceled } = g.members;
  const finished = finishedMembers(g);
  const losses = tally({ failed, canceled });
  const whole = [count(total, 'transfer'), losses].filter(Boolean).join(', ');
  if (g.status === 'OPEN' || status === 'Paused') return remark(status, whole);
  if (status === 'Scheduled') return remark(status, `starts ${dateText(startTimeOf(g))}`, whole);
  if (status === 'Running') return meter(g.id, reachedPercent(page, g), share(finished, whole));
  const problem = g.task && g.task.status !== 'SUCCEEDED' && (g.attention ?? g.task.error ?? g.error);
  if (problem) return remark(status, explain(problem), nextAttempt(g.task), losses && outcome(g));
  return remark(status, outcome(g));
}

function completionActions(page, g, section) {
  if (g.task && g.attention) return taskActions(page, g.task, g.id);
  return [enableButton(page, g), retryButton(page, g), groupEnded(g) && section === 'attention' && deleteButton(page, g)];
}

const enableTime = (g) => g.autoEnableAfter && new Date(Date.parse(g.createTime) + 1000 * parseFloat(g.autoEnableAfter)).toISOString();

export function completionRow(page, g) {
  const { warmSets } = page.work;
  const [section, tone, status] = completionStatus(g);
  return withMembers(page, {
    key: `sets/${g.id}`,
    // Each run of a warm set has a group, for which the row of the set stands.
    minor: tone !== 'failed' && warmSets.some(({ name }) => g.id.startsWith(`warm-${name}-`)),
    section,
    href: address('sets', g.id),
    tone,
    status,
    route: taskTag(g),
    state: completionState(page, g, status),
    created: g.createTime,
    time: section === 'scheduled' ? startTimeOf(g) ?? enableTime(g) : g.finishTime ?? g.createTime,
    actions: completionActions(page, g, section),
  }, 'completionGroup', roundIDs(g), g.members.total);
}

export function queueRow(page, g) {
  const [section, tone, status] = queueStatus(g);
  const { total, running, queued, paused } = g.members ?? {};
  const limit = limitOf(g);
  const counts = tally({ running, queued, paused });
  return withMembers(page, {
    key: `groups/${g.name}`,
    // The downloads that this page runs in order also have a completion group, whose row stands for both.
    minor: g.labels.origin === pageOrigin && section !== 'attention',
    queue: section === 'running' ? g.name : undefined,
    section,
    href: address('groups', g.name),
    tone,
    status,
    route: limit > 0 ? `${limit} at a time` : 'No limit',
    state: section === 'running' ? counts : remark(status, g.error && explain(g.error), counts, g.timetable),
    created: g.createTime,
    time: section === 'scheduled' ? undefined : g.updateTime,
    actions: [pauseButton(page, g)],
  }, 'group', [g.name], total);
}

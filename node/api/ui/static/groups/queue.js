// One transfer group: how many of its transfers run at a time, and in which order.

import { call } from '../lib/api.js';
import { card, dateText, figures, head, split } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { actionButton, badge, bar, facts } from '../lib/widgets.js';
import { buttons } from '../transfers/actions.js';
import { ended, name } from '../transfers/describe.js';
import { editButton } from '../transfers/edit.js';
import { groupPercent, limitOf, pauseButton, queueStatus } from './describe.js';
import { queueMembers } from './load.js';
import { firstMembers, members } from './members.js';

const pollInterval = 2000; // ms

export const title = (page) => page.id;

export async function run(page) {
  const { id, signal } = page;
  page.limit ??= firstMembers;
  const group = await call('GroupService/GetGroup', { name: id }, signal);
  page.group = { ...group, ...await queueMembers(group, page.limit, signal) };
  page.ready();
  await page.sleep(pollInterval);
}

export function view(page) {
  const { group: g } = page;
  const [, tone, text] = queueStatus(g);
  const order = g.listed.filter((t) => !ended(t));
  const buttonsOf = (t) => (t.status === 'FAILED' ? [editButton(page, t), buttons(page, [t], { names: ['Retry'] })] : moveButtons(page, order, t));
  return [
    head({ name: g.name, tags: badge(tone, text), route: ['Transfer group'], buttons: pauseButton(page, g) }),
    split([progress(g, order), members(page, { group: g.name }, buttonsOf)], details(g)),
  ];
}

function moveButtons(page, order, t) {
  const at = order.indexOf(t);
  const button = (text, where, other) => other && actionButton(page, {
    text,
    subject: name(t),
    method: 'GroupService/MoveTransfer',
    request: { name: page.group.name, id: t.id, where, other: other.id },
  });
  return at >= 0 && [button('Up', 'BEFORE', order[at - 1]), button('Down', 'AFTER', order[at + 1])];
}

// The group counts only its unfinished members. The others are counted in the list, which may be incomplete.
function progress(g, unfinished) {
  const { listed, cut, members: { running, queued, paused } } = g;
  const [completed, failed, canceled] = ['COMPLETED', 'FAILED', 'CANCELED'].map((status) => listed.filter((t) => t.status === status).length);
  const counts = { total: listed.length, completed, failed, canceled, waitingOn: unfinished.map((t) => t.id) };
  return h('section', { key: 'progress', class: 'card pad note' },
    figures([
      ['Finished', (completed + failed + canceled).toLocaleString(), `of ${count(listed.length, cut ? 'listed transfer' : 'transfer')}`],
      ['Running', running.toLocaleString()],
      ['Queued', queued.toLocaleString()],
      ['Paused', paused > 0 && paused.toLocaleString()],
      ['Failed', failed.toLocaleString()],
      ['Canceled', canceled > 0 && canceled.toLocaleString()],
    ]),
    bar(`Progress of ${g.name}`, groupPercent({ members: counts }, listed), 100));
}

const details = (g) => card('Details', facts([
  ['At a time', limitOf(g) || 'no limit'],
  ['Order', g.strictOrder && 'strict: transfers never start out of order'],
  ['Timetable', g.timetable],
  ['Created', g.createTime && dateText(g.createTime)],
]));

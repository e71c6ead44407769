// One transfer group: how many of its transfers run at a time, and in which order.

import { call } from '../lib/api.js';
import { card, dateText, figures, head, split } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { actionButton, badge, facts } from '../lib/widgets.js';
import { name } from '../transfers/describe.js';
import { limitOf, pauseButton, queueStatus } from './describe.js';
import { members } from './members.js';

const pollInterval = 2000; // ms
const maxMembers = 100;

export const title = (page) => page.id;

export async function run(page) {
  const { id, signal } = page;
  const [group, { transfers }] = await Promise.all([
    call('GroupService/GetGroup', { name: id }, signal),
    call('TransferService/ListTransfers', { group: id, statuses: ['IDLE', 'QUEUED', 'RUNNING', 'PAUSED'] }, signal),
  ]);
  const byID = new Map(transfers.map((t) => [t.id, t]));
  page.group = group;
  page.order = group.members.order.slice(0, maxMembers).map((member) => byID.get(member) ?? { id: member });
  page.ready();
  await page.sleep(pollInterval);
}

export function view(page) {
  const { group: g, order } = page;
  const [, tone, text] = queueStatus(g);
  const moves = ['Order', 'action', (t) => h('div', { class: 'buttons' }, moveButtons(page, t))];
  return [
    head({ name: g.name, tags: badge(tone, text), route: ['Transfer group'], buttons: pauseButton(page, g) }),
    split([counts(g), members(order, { group: g.name }, moves)], details(g)),
  ];
}

function moveButtons(page, t) {
  const { group, order } = page;
  const at = order.indexOf(t);
  const button = (text, where, other) => other && actionButton(page, {
    text,
    subject: t.status ? name(t) : t.id,
    method: 'GroupService/MoveTransfer',
    request: { name: group.name, id: t.id, where, other: other.id },
  });
  return [button('Up', 'BEFORE', order[at - 1]), button('Down', 'AFTER', order[at + 1])];
}

const counts = ({ members: { running, queued, paused } }) => h('section', { key: 'counts', class: 'card pad' }, figures([
  ['Running', running.toLocaleString()],
  ['Queued', queued.toLocaleString()],
  ['Paused', paused.toLocaleString()],
]));

const details = (g) => card('Details', facts([
  ['At a time', limitOf(g) || 'no limit'],
  ['Order', g.strictOrder && 'strict: transfers never start out of order'],
  ['Timetable', g.timetable],
  ['Created', g.createTime && dateText(g.createTime)],
]));

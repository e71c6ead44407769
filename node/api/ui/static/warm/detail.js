// One warm set, with the outcome of each URL. The parameter outcome of the address filters the URLs.

import { conditionOf, notificationSteps, taskStep } from '../groups/steps.js';
import { explain } from '../lib/advice.js';
import { call } from '../lib/api.js';
import { card, figures, head, panel, remarks, split, steps } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { bytes, capitalized, count, fileName, lower, relative } from '../lib/format.js';
import { placeOf } from '../lib/places.js';
import { actionButton, address, badge, chip, facts, link, pathView, table, when } from '../lib/widgets.js';
import { scheduleCard } from '../syncs/settings.js';
import { runButton, statusBadge } from './describe.js';

// In ms. A response has up to 5,000 items.
const activePollInterval = 1000;
const idlePollInterval = 10_000;
const maxRows = 500;
const tones = { pending: 'running', new: 'completed', unchanged: 'completed', failed: 'failed' };

export const title = (page) => page.id;

export async function run(page) {
  page.set = await call('WarmService/GetWarmSet', { name: page.id }, page.signal);
  page.ready();
  const due = !page.set.runTime || new Date(page.set.nextRunTime) <= Date.now();
  await page.sleep(page.set.running || due ? activePollInterval : idlePollInterval);
}

export function view(page) {
  const { set } = page;
  const { name, download } = set;
  const deleteButton = actionButton(page, {
    text: 'Delete', subject: name, method: 'WarmService/DeleteWarmSet', request: { name }, done: () => location.assign('#/activity'),
    confirm: { text: 'This deletes the warm set and cancels its running downloads. Downloaded files are kept.' },
  });
  const route = ['Warm set', placeOf(download.source), placeOf(download.destination)];
  return [
    head({ name, tags: statusBadge(set), route, buttons: [runButton(page, set), deleteButton] }),
    split(
      [lastRun(set), set.items.length > 0 && items(set, page.params.get('outcome'))],
      [scheduleCard(set), details(set), after(set.completionGroup)]),
  ];
}

function lastRun(set) {
  const stored = set.items.filter((item) => item.destination);
  const size = stored.reduce((sum, item) => sum + Number(item.size), 0);
  return h('section', { key: 'last', class: 'card pad note' },
    figures([
      ['Stored', stored.length.toLocaleString(), `of ${count(set.items.length, 'file')}`],
      ['Size', bytes(size)],
      ['Last run', set.runTime && relative(set.runTime)],
    ]),
    remarks([set.error && explain(set.error)], 'bad'),
    remarks(set.listWarnings));
}

const details = (set) => card('Details', facts([
  ['List', pathView(placeOf(set.download.source)) || 'sent when the set was created'],
  ['Destination', pathView(placeOf(set.download.destination))],
  ['Versions kept', set.keep > 1 && set.keep],
  ['Size limit', Number(set.maxBytes) > 0 && bytes(set.maxBytes)],
  ['Left out', set.leftOut > 0 && `${count(set.leftOut, 'URL')} beyond the limit of ${set.maxItems.toLocaleString()}`],
]));

function after(group) {
  const following = group ? [taskStep(group, conditionOf(group)), ...notificationSteps(group.notifications)] : [];
  return following.some(Boolean) && card('After a run with new files', steps(following));
}

// outcomeOf returns the key of an item in the counts of its set.
const outcomeOf = (item) => (item.outcome === 'OUTCOME_UNSPECIFIED' ? 'pending' : lower(item.outcome));

function items(set, selected) {
  const matches = set.items.filter((item) => !selected || outcomeOf(item) === selected);
  const outcomeChip = ([outcome, n]) => n > 0 && chip(capitalized(outcome), n, address('warm', set.name, { outcome }), outcome === selected);
  const beside = h('nav', { class: 'tabs filters', 'aria-label': 'Files by outcome' },
    chip('All', set.items.length, address('warm', set.name), !selected),
    Object.entries(set.counts).map(outcomeChip));
  return panel({ kind: 'outcomes', title: 'Files', beside },
    table({ label: 'Files', kind: 'items', columns, items: matches.slice(0, maxRows) }),
    matches.length > maxRows && h('p', {}, `These are the first ${maxRows} files. To list all: `, h('code', {}, `godwit warm show ${set.name}`)));
}

const columns = [
  ['Name', 'name', (item) => {
    const name = fileName(item.destination || item.url);
    return [item.transfer ? link(address('transfers', item.transfer), name) : h('bdi', {}, name), h('small', {}, pathView(item.url))];
  }],
  ['Outcome', 'status', (item) => [
    badge(tones[outcomeOf(item)], capitalized(outcomeOf(item))), h('small', {}, [item.error, ...item.warnings].filter(Boolean).map((e) => explain(e)).join('; '))]],
  ['Size', 'size number num', (item) => item.destination && bytes(item.size)],
  ['Downloaded', 'time labeled', (item) => when(item.time)],
];

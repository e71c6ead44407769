// One transfer: why it is as it is, what is stored, and who had it when.

import { buttons } from './actions.js';
import { call, watch } from './api.js';
import { h } from './dom.js';
import { history, observe, rate } from './rate.js';
import { amount, badge, chart, left } from './transfers.js';
import { bytes, done, duration, ended, lower, moment, name, percent, total, why } from './words.js';

export const title = (page) => (page.transfer ? name(page.transfer) : 'Transfer');

export async function run(page) {
  const id = page.ids[0];
  const explain = async () => {
    const answer = await call('TransferService/ExplainTransfer', { id }, page.signal);
    page.reasons = answer.reasons;
    take(page, answer.transfer);
  };
  await explain();
  page.ready();
  if (ended(page.transfer)) return page.sleep();
  // What the sentences are about, speed included.
  const state = (t) => [t.status, t.error?.message, t.owner?.node, t.status === 'RUNNING' && Math.floor(Date.now() / 3000)].join();
  let asked = state(page.transfer);
  for await (const { transfer: t } of watch(`transfers/${encodeURIComponent(id)}`, {}, page.signal)) {
    take(page, t);
    if (state(t) !== asked) {
      asked = state(t);
      await explain();
    }
  }
}

function take(page, t) {
  page.transfer = t;
  observe(t);
  page.changed();
}

export function view(page) {
  const t = page.transfer;
  return [
    h('p', {}, h('a', { href: '#/transfers' }, 'All transfers')),
    h('h1', {}, h('bdi', {}, name(t))),
    h('p', {}, badge(t), ' ', amount(t)),
    h('ul', { class: 'reasons' }, page.reasons.map((reason) => h('li', {}, reason))),
    h('p', { class: 'buttons' }, buttons(page, [t])),
    h('p', { class: 'outcome' }, page.said),
    stored(t), figures(t), h('h2', {}, 'What happened'), timeline(t), speeds(t), h('h2', {}, 'Details'), details(t),
  ];
}

// stored shows which parts of the content are there.
function stored(t) {
  const all = total(t);
  if (!all) return null;
  const ranges = t.status === 'COMPLETED' ? [{ offset: 0, length: all }] : t.progress.ranges;
  return h('svg', { class: 'ranges', viewBox: '0 0 1000 10', preserveAspectRatio: 'none', role: 'img', 'aria-label': `${percent(t)} % is stored, in ${ranges.length} ranges` },
    ranges.map((r) => h('rect', { x: (r.offset / all) * 1000, width: Math.max(1, (r.length / all) * 1000), y: 0, height: 10 })));
}

const pairs = (entries) => h('dl', {}, entries.filter(([, value]) => value != null && value !== '' && value !== false)
  .map(([label, value]) => h('div', {}, h('dt', {}, label), h('dd', {}, value))));

function figures(t) {
  const speed = rate(t);
  const remaining = left(t, speed);
  const again = Number(t.progress?.bytesOnWire ?? 0) - done(t);
  const took = t.finishTime && (new Date(t.finishTime) - new Date(t.createTime)) / 1000;
  return pairs([
    ['Left', remaining && `${remaining}, until ${moment(Date.now() + ((total(t) - done(t)) / speed) * 1000)}`],
    ['Node', t.owner?.node],
    ['Took', took && duration(took)],
    ['Fetched again', ended(t) && again > 0 && bytes(again)],
    ['Began again', t.progress?.restarts > 0 && `${t.progress.restarts} times`],
  ]);
}

function timeline(t) {
  const events = [[t.createTime, 'Created']];
  let node = '';
  for (const a of t.attemptHistory) {
    const what = a.error ? `failed: ${a.error.message}` : `${t.direction === 'UPLOAD' ? 'sends' : 'fetches'} from byte ${Number(a.offset).toLocaleString()}`;
    events.push([a.time, a.node && a.node !== node && node ? `${a.node} took over from ${node}, and ${what}` : `${a.node} ${what}`]);
    node = a.node || node;
  }
  if (t.finishTime) events.push([t.finishTime, [lower(t.status), t.canceledBy && `by ${t.canceledBy}`, why(t)].filter(Boolean).join(': ')]);
  return log(events);
}

// log lists what happened when.
export const log = (events) => h('ol', { class: 'timeline' }, events.map(([time, text]) => h('li', {}, h('time', {}, moment(time)), h('span', {}, text))));

// speeds draws the rate since the page began to follow the transfer.
function speeds(t) {
  const rates = history(t);
  const most = Math.max(...rates);
  if (rates.length < 3 || !(most > 0)) return null;
  return h('figure', {},
    h('figcaption', {}, `Speed in the last ${duration(rates.length - 1)}, at most ${bytes(Math.round(most))}/s`), chart(rates, 'speeds'));
}

function details(t) {
  const link = (key, value) => value && h('a', { href: `#/transfers?${new URLSearchParams({ [key]: value })}` }, value);
  const sums = Object.entries(t.checksums ?? {}).filter(([, value]) => value).map(([kind, value]) => h('div', {}, `${kind}: ${value}`));
  return [
    pairs([
      ['Id', t.id], ['Source', t.source?.url], ['Destination', t.destination?.url], ['Mirrors', t.mirrors.map((m) => m.url).join(' ')],
      ['Group', link('group', t.group)], ['Completion group', link('completionGroup', t.completionGroup)],
      ['Priority', t.priority !== 'DEFAULT' && lower(t.priority)], ['Limit', t.limitRateSchedule || Number(t.limitRate) > 0 && `${bytes(t.limitRate)}/s`],
      ['Labels', Object.entries(t.labels).map(([key, value]) => `${key}=${value}`).join(', ')],
      ['Checksums', sums.length > 0 && sums], ['Error code', t.error?.code],
    ]),
    t.response && h('details', {}, h('summary', {}, `Last answer of the server: ${t.response.statusCode}`),
      pairs(t.response.headers.map((header) => [header.name, header.value]))),
  ];
}

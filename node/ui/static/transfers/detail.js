// One transfer: the reason for its status, its stored ranges, and its history.

import { call, watch } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { bytes, capitalized, count, duration, lower, moment, secondsBetween, speed } from '../lib/format.js';
import { history, observe, rate } from '../lib/rate.js';
import { address, bar, chart, facts, link, timeline } from '../lib/widgets.js';
import { buttons } from './actions.js';
import { amount, destination, done, ended, explainError, name, needsAttention, percent, sending, statusBadge, timeLeft, total, why } from './describe.js';
import { downloadButton } from './download.js';
import { editButton } from './edit.js';
import { loginForm } from './login.js';

const explainInterval = 3000; // ms, while the transfer runs

export const title = (page) => name(page.transfer);

export async function run(page) {
  const { id } = page;
  const take = (t) => {
    page.transfer = t;
    observe(t);
    page.changed();
  };
  const explain = async () => {
    const response = await call('TransferService/ExplainTransfer', { id }, page.signal);
    page.reasons = response.reasons;
    take(response.transfer);
  };
  await explain();
  page.ready();
  if (ended(page.transfer)) return page.sleep();
  let explained = explanationKey(page.transfer);
  for await (const { transfer: t } of watch(`transfers/${encodeURIComponent(id)}`, {}, page.signal)) {
    take(t);
    if (explanationKey(t) !== explained) {
      explained = explanationKey(t);
      await explain();
    }
  }
}

// explanationKey changes whenever the explanation may have changed.
const explanationKey = (t) => [t.status, t.error?.message, t.owner?.node, t.status === 'RUNNING' && Math.floor(Date.now() / explainInterval)].join();

export function view(page) {
  const t = page.transfer;
  return [
    h('p', {}, h('a', { href: '#/transfers' }, 'All transfers')),
    h('h1', {}, h('bdi', {}, name(t))),
    h('p', {}, statusBadge(t), ' ', amount(t)),
    h('ul', { class: 'reasons' }, reasons(page).map((reason) => h('li', {}, reason))),
    h('p', { class: 'buttons' }, downloadButton(page, t), editButton(page, t), buttons(page, [t])),
    loginForm(page, t), storedRanges(t), figures(t),
    h('h2', {}, 'History'), timeline(events(t)), speedChart(t),
    h('h2', {}, 'Details'), details(t), lastResponse(t),
  ];
}

// reasons replaces those of the server that may advise commands. The history has the whole message of an error.
function reasons(page) {
  const t = page.transfer;
  if (t.status === 'IDLE') return [t.upload?.spooled ? 'The transfer waits for its content.' : 'The transfer has not been started.'];
  if (!t.error) return page.reasons;
  if (needsAttention(t)) return [explainError(t), 'Correct the URL or the login, and resume the transfer.'];
  return page.reasons.map((reason) => (reason.endsWith(`[${t.error.code}]`) ? `last failure: ${explainError(t)}` : reason));
}

function storedRanges(t) {
  const size = total(t);
  if (!size) return null;
  if (sending(t)) return h('div', { class: 'run' }, bar('Bytes sent', done(t), size));
  const ranges = t.status === 'COMPLETED' ? [{ offset: 0, length: size }] : t.progress.ranges;
  const label = `${percent(t)} % is stored, in ${count(ranges.length, 'range')}`;
  return h('svg', { class: 'ranges', viewBox: '0 0 1000 10', preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
    ranges.map((r) => h('rect', { x: (r.offset / size) * 1000, width: Math.max(1, (r.length / size) * 1000), y: 0, height: 10 })));
}

function figures(t) {
  const current = rate(t);
  const left = timeLeft(t, current);
  const repeated = Number(t.progress?.bytesOnWire ?? 0) - done(t);
  return facts([
    ['Speed', current !== undefined && speed(current)],
    ['Time left', left && `${left}, until ${moment(Date.now() + ((total(t) - done(t)) / current) * 1000)}`],
    ['Fails at', needsAttention(t) && t.attentionDeadline && moment(t.attentionDeadline)],
    ['Node', t.owner?.node],
    ['Duration', t.finishTime && duration(secondsBetween(t.createTime, t.finishTime))],
    ['Transferred twice', ended(t) && repeated > 0 && bytes(repeated)],
    ['Restarts', t.progress?.restarts],
  ]);
}

function events(t) {
  const all = [[t.createTime, 'Created']];
  let node = '';
  for (const a of t.attemptHistory) {
    const result = a.error ? `failed: ${a.error.message}` : `${Number(a.offset) > 0 ? 'resumed' : 'started'} at byte ${Number(a.offset).toLocaleString()}`;
    all.push([a.time, a.node && node && a.node !== node ? `${a.node} took over from ${node} and ${result}` : `${a.node} ${result}`]);
    node = a.node || node;
  }
  if (t.finishTime) all.push([t.finishTime, [capitalized(t.status) + (t.canceledBy && ` by ${t.canceledBy}`), why(t)].filter(Boolean).join(': ')]);
  return all;
}

// speedChart covers the time since the browser began to watch the transfer.
function speedChart(t) {
  const rates = history(t);
  const peak = Math.max(...rates);
  if (rates.length < 3 || !(peak > 0)) return null;
  return h('figure', {}, h('figcaption', {}, `Speed in the last ${duration(rates.length - 1)} (peak ${speed(peak)})`), chart(rates, 'speeds'));
}

function details(t) {
  const members = (key) => t[key] && link(address('transfers', null, { [key]: t[key] }), t[key]);
  const checksums = Object.entries(t.checksums ?? {}).filter(([, value]) => value).map(([kind, value]) => h('div', {}, `${kind}: ${value}`));
  return facts([
    ['ID', t.id], ['Created by', t.createdBy], ['Direction', t.kind], ['Sync', t.sync && link(address('syncs', t.sync), t.sync)],
    ['Source', t.source?.url], ['Destination', destination(t)], ['Mirrors', t.mirrors.map((m) => m.url).join(' ')],
    ['Transfer group', members('group')], ['Completion group', members('completionGroup')],
    ['Priority', t.priority !== 'DEFAULT' && lower(t.priority)], ['Rate limit', t.limitRateSchedule || (Number(t.limitRate) > 0 && speed(t.limitRate))],
    ['Shared rate limit', t.totalRate],
    ['Labels', Object.entries(t.labels).map(([key, value]) => `${key}=${value}`).join(', ')],
    ['Checksums', checksums.length > 0 && checksums], ['Error code', t.error?.code],
  ]);
}

const lastResponse = ({ response }) => response && h('details', {},
  h('summary', {}, `Last response from the server: ${response.statusCode}`), facts(response.headers.map((header) => [header.name, header.value])));

// The nodes of the cluster: their health, their speed and their load, and the work that they have taken over.

import { call } from '../lib/api.js';
import { samplesOf, speedChart } from '../lib/chart.js';
import { meter, timeText } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { age, capitalized, count, listText, speed, sum } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { may } from '../lib/session.js';
import { actionButton, address, badge, withUnit } from '../lib/widgets.js';

const takeoverInterval = 5000; // ms between two lists of the transfers of a dead node
const maxTakeovers = 100; // that are counted for one node

const states = {
  ALIVE: ['completed', 'Healthy'],
  DRAINING: ['paused', 'Draining'],
  SUSPECT: ['attention', 'Not answering'],
  DEAD: ['failed', 'Down'],
};
const impairments = {
  'no-store': 'cannot use the state store',
  'cut-off': 'cannot reach most other nodes',
  'no-root': 'cannot use a file root',
  'no-route': 'cannot reach the servers that other nodes use',
  shortage: 'is low on disk space or memory',
  outdated: 'needs an upgrade',
};
const warnings = {
  certificate: 'A certificate needs attention.',
  'reload-failed': 'The configuration could not be reloaded.',
  'restart-needed': 'A changed setting needs a restart.',
  'hosts-differ': 'Its limits for hosts differ from those of other nodes.',
  'tokens-differ': 'Its tokens differ from those of other nodes.',
  'egress-differs': 'Its egress rules differ from those of other nodes.',
  'commands-differ': 'Its commands differ from those of other nodes.',
  'all-drained': 'No jobs start until you uncordon a node.',
  'new-cluster': 'The state store is missing the jobs of its previous cluster.',
  'roots-differ': 'It is missing a file root that another node has.',
  'data-dir-full': 'Its data folder is full.',
  'history-large': 'Finished transfers are about to exhaust its memory.',
};
const cordonHint = 'Cordon and Drain move the transfers of a node to the other nodes. If no other node can take them, '
  + 'a cordoned node finishes the running transfers and pauses the rest.';

const isDead = (n) => n.state === 'DEAD';
const busySlots = ({ load }) => load && load.slots - load.freeSlots;

// loadTakeovers finds out which nodes have the transfers of the dead ones, in the user's namespace.
export async function loadTakeovers(page) {
  const dead = page.nodes?.filter(isDead) ?? [];
  const fresh = page.takeovers?.size === dead.length && Date.now() - page.takeoverTime < takeoverInterval;
  if (fresh || !may('TransferService/ListTransfers')) return;
  const load = async ({ name }) => {
    const request = { takenFrom: name, statuses: ['RUNNING', 'QUEUED'], pageSize: maxTakeovers };
    const { transfers } = await call('TransferService/ListTransfers', request, page.signal);
    return [name, transfers.map((t) => t.owner?.node).filter((node) => node && node !== name)];
  };
  page.takeovers = new Map(await Promise.all(dead.map(load)));
  page.takeoverTime = Date.now();
}

export function nodesSummary(nodes) {
  const living = nodes.filter((n) => !isDead(n));
  const slots = `${sum(living, busySlots)} of ${sum(living, (n) => n.load?.slots)} slots busy`;
  return `${speed(sum(living, (n) => n.rate))} on ${count(living.length, 'node')} · ${slots}`;
}

export function nodesView(page) {
  const { nodes } = page;
  const dead = nodes.filter(isDead);
  const samples = nodes.flatMap((n) => samplesOf(n.rateHistory));
  const axes = {
    most: samples.reduce((most, { rate }) => Math.max(most, rate), 0),
    start: samples.reduce((start, { time }) => Math.min(start, time), Date.now()),
    events: dead.filter((n) => n.stateTime).map((n) => ({ time: n.stateTime })),
  };
  return [
    dead.map((n) => lossNote(n, page.takeovers?.get(n.name) ?? [])),
    h('div', { key: 'nodes', class: 'nodes' }, nodes.map((n) => nodeCard(page, n, axes))),
    may('ClusterService/CordonNode') && h('small', { key: 'hint' }, cordonHint),
  ];
}

// lossNote tells of a dead node. heirs has the new node of each of its transfers.
function lossNote({ name, stateTime }, heirs) {
  const number = heirs.length === maxTakeovers ? `At least ${maxTakeovers}` : heirs.length;
  const continuing = `${number} of its transfers ${heirs.length === 1 ? 'continues' : 'continue'} on ${listText([...new Set(heirs)].sort())}.`;
  const show = h('a', { class: 'move push', href: address('activity', null, { takenFrom: name }) }, h('b', {}, 'Show its transfers'));
  return h('div', { key: `loss ${name}`, class: 'loss' },
    icon('hop', 'move'),
    h('span', {},
      h('b', {}, `${name} stopped answering${stateTime ? ` at ${timeText(stateTime)}` : ''}. `),
      heirs.length > 0 ? continuing : 'The other nodes take over its jobs.'),
    may('TransferService/ListTransfers') && show);
}

function health(n) {
  if (n.state === 'ALIVE' && n.impairment) return badge('attention', 'Impaired');
  if (n.state === 'ALIVE' && n.cordoned) return badge('paused', 'Cordoned');
  if (n.state === 'ALIVE' && n.warnings.length > 0) return badge('attention', 'Needs attention');
  return badge(...states[n.state] ?? ['idle', capitalized(n.state)]);
}

const troubles = (n) => h('ul', { class: 'troubles' },
  n.impairment && h('li', {}, h('b', { class: 'warn' }, `${n.name} ${impairments[n.impairment] ?? n.impairment}.`)),
  n.cause && !isDead(n) && h('li', {}, n.cause),
  n.warnings.map((warning) => h('li', { class: 'warn' }, `${warnings[warning] ?? warning} See the log of the node for details.`)));

function nodeCard(page, n, axes) {
  const inherited = [...page.takeovers?.values() ?? []].flat().filter((heir) => heir === n.name).length;
  const silent = ['Silent ', n.stateTime && h('small', {}, `for ${age(n.stateTime)}`)];
  const samples = samplesOf(n.rateHistory);
  return h('section', { key: n.name, class: isDead(n) ? 'card pad node gone' : 'card pad node', 'aria-label': n.name },
    h('header', {}, h('h2', {}, n.name), h('small', {}, n.apiAddr), health(n)),
    troubles(n),
    h('div', { class: 'row big' },
      h('span', {}, isDead(n) || n.state === 'SUSPECT' ? silent : withUnit(speed(n.rate ?? 0))),
      inherited > 0 && h('span', { class: 'tag move push' }, icon('hop', 's'), `Took over ${inherited}`)),
    speedChart({ ...axes, label: `Speed of ${n.name} in the last minutes`, samples, height: 80, tone: isDead(n) ? 'old' : 'run' }),
    load(n),
    h('footer', { class: 'row' },
      h('small', {}, h('span', { class: 'shards' }, n.shards), ` shards · version ${n.version}`),
      h('div', { class: 'buttons push' }, buttons(page, n))));
}

// A node may not have reported its load yet.
function load(n) {
  if (isDead(n)) return h('p', { class: 'soft' }, n.shards > 0 ? 'Its jobs are waiting to be taken over' : 'No jobs');
  const { running = 0, queued = 0 } = n.transfers ?? {};
  const waiting = n.load?.waiting > 0 ? ` (${n.load.waiting.toLocaleString()} for a slot or host)` : '';
  return [
    h('p', { class: 'row load' },
      n.load && h('span', {}, busySlots(n), h('span', { class: 'soft' }, ` of ${n.load.slots} slots in use`)),
      h('small', { class: 'push' }, `${running.toLocaleString()} running, ${queued.toLocaleString()} queued${waiting}`)),
    n.load && meter(`Slots in use on ${n.name}`, busySlots(n), n.load.slots),
  ];
}

function buttons(page, { name, state, cordoned }) {
  const button = (text, confirm) => actionButton(page, { text, subject: name, method: `ClusterService/${text}Node`, request: { name }, confirm });
  if (state === 'DEAD') return null;
  if (cordoned || state === 'DRAINING') return button('Uncordon');
  return [button('Cordon'), button('Drain', { text: 'Its transfers resume on the other nodes.' })];
}

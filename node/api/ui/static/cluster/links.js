// The network links of the node, with their rates and budgets.

import { panel } from '../lib/detail.js';
import { ask } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { bytes, moment, secondsBetween, speed } from '../lib/format.js';
import { caller, may } from '../lib/session.js';
import { actionButton, attemptButton, badge, bar, empty, table, when } from '../lib/widgets.js';

const openLink = 'ClusterService/OpenLink';

export function linksPanel(page) {
  const beside = h('small', {}, 'Networks with a rate limit, a schedule or a data budget');
  const list = table({ label: 'Network links', columns: columns(page), items: page.links, key: (link) => link.name });
  const none = empty('There are no links. Define them under ', h('code', {}, 'links'), ' in the configuration file.');
  return panel({ kind: 'links', title: 'Links', beside }, page.links.length > 0 ? list : none);
}

const columns = (page) => [
  ['Name', 'name', (link) => [link.name, h('small', {}, link.hosts.join(', ') || 'all other hosts')]],
  ['Status', 'status', status],
  ['Class', 'labeled', (link) => link.class],
  ['Download', 'number labeled', (link) => limit(link.downRate)],
  ['Upload', 'number labeled', (link) => limit(link.upRate)],
  ['Budget', 'progress', budget],
  ['Action', 'action', (link) => (opening(link) ? closeButton(page, link) : openButton(page, link))],
];

const limit = (rate) => (rate === undefined ? 'no limit' : Number(rate) === 0 ? 'stopped' : speed(rate));
const usedUp = ({ budget: b }) => b && Number(b.usedBytes) >= Number(b.bytes);

// opening returns the override that is in effect, if any.
const opening = ({ openings: [last] }) => (last && new Date(last.endTime) > Date.now() ? last : undefined);

function status(link) {
  const opened = opening(link);
  const note = opened && h('small', {}, `opened by ${opened.by} until ${moment(opened.endTime)}`);
  if (usedUp(link)) return [badge('attention', 'Budget used up'), note];
  if (!opened && link.downRate === '0' && link.upRate === '0') return badge('paused', 'Closed');
  return [badge('completed', opened ? 'Open' : 'Available'), note];
}

function budget(link) {
  const b = link.budget;
  if (!b) return 'no budget';
  const elapsed = Math.floor((100 * secondsBetween(b.startTime, Date.now())) / secondsBetween(b.startTime, b.endTime));
  const cost = link.price > 0 ? `, cost ${((b.usedBytes / 1e9) * link.price).toFixed(2)}` : '';
  return [
    bar(`Used budget of ${link.name}`, Number(b.usedBytes), Number(b.bytes), usedUp(link) && 'attention'),
    h('small', {}, `${bytes(b.usedBytes)} of ${bytes(b.bytes)} used${cost}`),
    h('small', {}, 'Resets ', when(b.endTime), ` (${elapsed}% elapsed)`),
  ];
}

const closeButton = (page, { name }) => actionButton(page, { text: 'Close', subject: name, method: openLink, request: { name, duration: '0s', by: caller.name } });

function openButton(page, { name }) {
  const open = async (label) => {
    const values = await ask({
      title: `${label}?`, action: 'Open',
      text: 'All transfers may use an open link, regardless of its schedule and their cost policy. Its rate limit and budget still apply.',
      fields: [{ name: 'hours', label: 'Duration in hours', type: 'number', value: 2, min: 0.01, max: 31 * 24, step: 'any', required: true }],
    });
    if (values) await page.act(label, openLink, { name, duration: `${Math.round(values.hours * 3600)}s`, by: caller.name });
  };
  return may(openLink) && attemptButton(page, 'Open', name, open);
}

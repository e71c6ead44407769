// The figures and the speed chart above the list. They describe the whole namespace, whatever the list selects.

import { samplesOf, speedChart } from '../lib/chart.js';
import { h } from '../lib/dom.js';
import { count, speed } from '../lib/format.js';
import { nodes } from '../lib/nodes.js';
import { figure, withUnit } from '../lib/widgets.js';
import { hasProblem } from '../transfers/describe.js';

// attentionOf counts what needs attention. The summary counts only problems, and one page of the list has the other transfers.
export function attentionOf({ summary, lists: { held } }, work) {
  const waiting = held.transfers.filter((t) => t.attention && !hasProblem(t));
  const troubled = work.filter((row) => row.section === 'attention');
  const errors = summary.needsAttention + troubled.filter((row) => row.tone === 'failed').length;
  const all = summary.needsAttention + waiting.length + troubled.length;
  const more = held.nextPageToken ? '+' : '';
  return { all, errors, others: all - errors, more, text: all.toLocaleString() + more };
}

function attentionNote({ errors, others, more }) {
  const waiting = others > 0 && `${others.toLocaleString()}${more} ${others === 1 ? 'waits' : 'wait'} for you`;
  return [errors > 0 && `${errors.toLocaleString()} with a problem`, waiting].filter(Boolean).join(', ') || 'No action needed';
}

function speedNote({ download = 0, upload = 0, copy = 0 }) {
  const parts = [['↓', download], ['↑', upload], ['copies', copy]].filter(([, rate]) => Number(rate) > 0);
  const busy = nodes.filter(({ rate }) => Number(rate) > 0).length;
  if (parts.length === 0) return 'No active transfers';
  return parts.length === 1 && busy > 1 ? `on ${count(busy, 'node')}` : parts.map(([label, rate]) => `${label} ${speed(rate)}`).join(', ');
}

const outages = { DEAD: 'down, jobs taken over', SUSPECT: 'not answering' };

function events() {
  return nodes.filter(({ state, stateTime }) => outages[state] && stateTime)
    .map(({ name, state, stateTime }) => ({ time: Date.parse(stateTime), text: `${name} ${outages[state]}` }))
    .sort((a, b) => a.time - b.time);
}

export function summaryView({ summary }, attention) {
  const { RUNNING: running, QUEUED: queued } = summary.transfers;
  const total = Object.values(summary.rates).reduce((sum, rate) => sum + Number(rate), 0);
  const samples = samplesOf(summary.rateHistory);
  return h('section', { key: 'summary', class: 'card strip', 'aria-label': 'Summary' },
    figure('Needs attention', attention.text, { note: attentionNote(attention), tone: attention.all > 0 && 'warn' }),
    figure('Files in transit', running.toLocaleString(), { note: queued > 0 ? `${queued.toLocaleString()} queued` : 'None are queued' }),
    figure('Speed', withUnit(speed(total)), { note: speedNote(summary.rates) }),
    speedChart({ label: 'Total speed in the last 15 minutes', samples, events: events() }));
}

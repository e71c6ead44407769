// The history of a sync, as a chart and as a table.

import { byteScale, caption, marker, percent, plot, scale, valueAxis } from '../lib/chart.js';
import { panel, timeText } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { bytes, clockText, count, dayText, duration, secondsBetween, tally } from '../lib/format.js';
import { statusIcon, table, withUnit } from '../lib/widgets.js';
import { changedFiles, statusText, toneOf, why } from './describe.js';
import { runAddress } from './report.js';

const maxBars = 30;
const minSlots = 12; // keeps the bars of a few runs narrow
const firstRows = 6;
const baseline = 150; // px

export const secondsOf = (run) => secondsBetween(run.runTime, run.finishTime ?? Date.now());

function timeScale(most) {
  const [size, unit] = most >= 7200 ? [3600, 'h'] : most >= 120 ? [60, 'min'] : [1, 's'];
  return scale(most, 3, { size, unit });
}

// A measure has a scale, and the parts of a bar from the bottom: [label, tone, value of a run].
const measures = {
  Files: {
    scaleOf: (most) => scale(most, 3, { whole: true, unit: 'files' }),
    parts: [
      ['New', 'run', ({ counts }) => counts.new],
      ['Changed', 'run2', changedFiles],
      ['Deleted', 'old', ({ counts }) => counts.deleted],
      ['Failed', 'bad', ({ counts }) => counts.failed],
    ],
  },
  Size: { scaleOf: (most) => byteScale(most, 3), parts: [['Copied', 'run', (run) => Number(run.bytesCopied)]] },
  Duration: { scaleOf: timeScale, parts: [['Duration', 'run', secondsOf]] },
};

// slotsOf returns the last runs without dry runs, oldest first. An empty slot stands for runs that are not kept.
function slotsOf(history) {
  const slots = history.flatMap((run, i) => {
    const gap = history[i + 1]?.run < run.run - 1;
    return [...(run.dryRun || !run.runTime ? [] : [run]), ...(gap ? [null] : [])];
  });
  return slots.slice(0, maxBars).reverse();
}

function troubleText({ status, counts }) {
  if (status === 'FAILED') return 'Run failed';
  return status === 'INCOMPLETE' && (counts.failed > 0 ? `${count(counts.failed, 'file')} failed` : 'Incomplete');
}

function chart(slots, name) {
  const { scaleOf, parts } = measures[name];
  const shown = slots.filter(Boolean);
  const sum = (run, some = parts) => some.reduce((total, [, , valueOf]) => total + valueOf(run), 0);
  const values = scaleOf(Math.max(...shown.map((run) => sum(run))));
  const width = 100 / Math.max(minSlots, slots.length);
  const x = (run) => (slots.indexOf(run) + 0.5) * width;
  const y = (value) => baseline - (value / values.top) * (baseline - 22);
  const piece = (run, [, tone, valueOf], i) => {
    const top = y(sum(run, parts.slice(0, i + 1)));
    const height = Math.max(2, baseline - y(valueOf(run)) - 1);
    return valueOf(run) > 0 && h('rect', { class: `fill c-${tone}`, x: percent(x(run) - width / 4), width: percent(width / 2), y: top - 1, height, rx: 1.5 });
  };
  const mark = (run) => h('svg', { x: percent(x(run)), y: baseline + 13 },
    run.status === 'COMPLETED' ? h('circle', { class: 'fill c-ok', r: 2.5 }) : h('svg', { x: -7, y: -7, width: 14, height: 14 }, statusIcon(toneOf(run))));
  const oneDay = secondsBetween(shown[0].runTime, Date.now()) < 86_400;
  const labelled = slots.filter((run, i) => run && (slots.length - 1 - i) % Math.ceil(25 / width) === 0);
  const label = (run) => h('text', { x: percent(x(run)), y: baseline + 35, 'text-anchor': 'middle' }, (oneDay ? clockText : dayText)(run.runTime));
  const troubled = shown.findLast(troubleText);
  return plot(`${name} of the last ${shown.length} runs; the table below has the numbers`, baseline + 40,
    valueAxis(values, y),
    shown.map((run) => [parts.map((part, i) => piece(run, part, i)), mark(run)]),
    labelled.map(label),
    troubled && marker(x(troubled), 2, y(sum(troubled)) - 3, 'bad'),
    troubled && caption(x(troubled), 12, troubleText(troubled), 'bad'));
}

function result(sync, run) {
  const superseded = run.status === 'NEEDS_APPROVAL' && run.run < sync.run;
  const { failed, removed, skipped, vanished, unstable } = run.counts;
  const notes = [why(run), tally({ failed, removed, skipped, vanished, unstable })].filter(Boolean).join('; ');
  return h('div', { class: 'marked' },
    statusIcon(superseded ? 'idle' : toneOf(run)),
    h('span', {}, superseded ? 'Not approved' : statusText(run), notes && h('span', { class: 'soft' }, ` · ${notes}`)));
}

function runName(sync, run) {
  const number = `#${run.run}`;
  const report = run.hasReport && h('a', { class: 'link', href: runAddress(sync, run), 'aria-label': `Files of run ${number}` }, number);
  return [report || number, ' ', run.runTime && timeText(run.runTime)];
}

const columns = (sync) => [
  ['Run', 'name number', (run) => runName(sync, run)],
  ['Result', 'status', (run) => result(sync, run)],
  ['New', 'number num labeled', (run) => run.counts.new.toLocaleString()],
  ['Changed', 'number num labeled', (run) => changedFiles(run).toLocaleString()],
  ['Deleted', 'number num labeled', (run) => run.counts.deleted.toLocaleString()],
  ['Size', 'number num labeled', (run) => !run.dryRun && withUnit(bytes(run.bytesCopied))],
  ['Took', 'number num labeled', (run) => run.runTime && withUnit(duration(secondsOf(run)))],
];

export function runs(page) {
  const { sync, measure = 'Files', allRuns = page.params.has('run') } = page;
  if (sync.runs.length === 0) return null;
  const choose = (change) => () => {
    Object.assign(page, change);
    page.draw();
  };
  const slots = slotsOf(sync.runs);
  const charted = slots.filter(Boolean).length > 1;
  const tab = (name) => h('button', { class: 'quiet', 'aria-pressed': String(name === measure), onclick: choose({ measure: name }) }, name);
  const beside = charted && [
    h('ul', { class: 'legend' }, measures[measure].parts.map(([label, tone]) => h('li', { class: `c-${tone}` }, label))),
    h('div', { class: 'tabs push', role: 'group', 'aria-label': 'What the chart shows' }, Object.keys(measures).map(tab)),
  ];
  const earlier = sync.runs.length - firstRows;
  const toggle = h('button', { class: 'quiet', onclick: choose({ allRuns: !allRuns }) }, allRuns ? 'Show fewer runs' : `Show ${count(earlier, 'earlier run')}`);
  return panel({ kind: 'runs', title: 'Runs', beside },
    charted && chart(slots, measure),
    table({ label: 'Runs', columns: columns(sync), items: allRuns ? sync.runs : sync.runs.slice(0, firstRows), key: (run) => run.run }),
    earlier > 0 && h('p', { key: 'more' }, toggle));
}

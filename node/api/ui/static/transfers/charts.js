// The charts of one transfer: which bytes are stored, and which node has fetched them at what time.

import { byteScale, caption, curve, marker, percent, plot, timeAxis, valueAxis } from '../lib/chart.js';
import { h } from '../lib/dom.js';
import { bytes, clockText, count, duration } from '../lib/format.js';
import { done, sending, total } from './describe.js';
import { endReasons, spansOf } from './history.js';

const cells = 100; // in the bar of stored bytes
const baseline = 138; // px
const laneHeight = 28; // px
const maxLaneName = 9; // characters

// toneOf gives the last node the strong color, and alternates two pale ones for the nodes before it.
function toneOf(spans, span) {
  const later = spans.slice(spans.indexOf(span) + 1).filter(({ takenFrom }) => takenFrom).length;
  if (later === 0) return 'run';
  return later % 2 === 1 ? 'run2' : 'old';
}

function storedRanges(t) {
  if (t.status === 'COMPLETED') return [[0, total(t)]];
  if (sending(t) && t.direction === 'UPLOAD') return [[0, done(t)]];
  return t.progress.ranges.map(({ offset, length }) => [Number(offset), Number(offset) + Number(length)]);
}

// bytesChart shows where in the file the stored bytes are. Ranges name no node, so their color changes at the
// offset of a takeover.
export function bytesChart(t) {
  const size = total(t);
  if (!size) return null;
  const ranges = storedRanges(t);
  const spans = spansOf(t);
  const takeover = spans.findLast(({ takenFrom, from }) => takenFrom && from > 0);
  const top = takeover ? 22 : 0;
  const cell = (_, i) => {
    const middle = ((i + 0.5) / cells) * size;
    const stored = ranges.some(([start, end]) => start <= middle && middle < end);
    const fetcher = spans.findLast(({ offset }) => offset <= middle) ?? spans[0];
    const tone = stored ? toneOf(spans, fetcher) : 'track';
    return h('rect', { class: `fill c-${tone}`, x: percent((100 * i) / cells), width: percent(80 / cells), y: top, height: 28, rx: 1.5 });
  };
  const tick = (x, anchor) => h('text', { x: percent(x), y: top + 45, 'text-anchor': anchor }, x > 0 ? bytes((size * x) / 100) : '0');
  const label = `${bytes(done(t))} of ${bytes(size)} in ${count(ranges.length, 'range')}`;
  const chart = h('svg', { class: 'plot ranges', height: top + 48, role: 'img', 'aria-label': label },
    Array.from({ length: cells }, cell),
    tick(0, 'start'),
    tick(50, 'middle'),
    tick(100, 'end'),
    takeover && takeoverLine(takeover, (100 * takeover.offset) / size));
  return [chart, takeover && h('small', { key: 'kept' }, keptText(takeover))];
}

const takeoverLine = ({ node }, x) => [
  h('line', { class: 'stroke c-move', x1: percent(x), x2: percent(x), y1: 2, y2: 54 }),
  caption(x, 14, `${node} continued here`, 'move'),
];

// The offset of a takeover is the first missing byte. An attempt records how many later bytes were stored, but not where.
function keptText({ from, offset, takenFrom }) {
  if (from === offset) return `The first ${bytes(from)} were kept from ${takenFrom.node}.`;
  return `${bytes(from)} were kept from ${takenFrom.node}. Those after the line are shown in the color of the next node.`;
}

// windowOf returns the times that the timeline covers. It looks ahead to the expected end, but not so far that the
// past becomes too small. It grows in steps, or every change of the speed would move the whole chart.
function windowOf(spans, arrival) {
  const { start } = spans[0];
  const past = spans.at(-1).end - start;
  if (!arrival) return [start, start + past];
  const length = Math.min(arrival - start, 3 * past);
  return [start, start + 1.25 ** Math.ceil(Math.log(length) / Math.log(1.25))];
}

// timelineChart shows the stored bytes over time, and withNodes a lane for each node. expected is the time of the end.
export function timelineChart(t, expected, withNodes) {
  const spans = spansOf(t);
  const last = spans.at(-1);
  if (!last || last.to === 0 || last.end - spans[0].start < 2000) return null;
  const arrival = expected > last.end ? expected : undefined; // all bytes may be there while the file is verified
  const [start, end] = windowOf(spans, arrival);
  const sizes = byteScale(total(t) ?? last.to, 4);
  const x = (time) => Math.min(100, (100 * (time - start)) / (end - start));
  const y = (stored) => baseline - (stored / sizes.top) * (baseline - 10);
  const nodes = withNodes ? [...new Set(spans.map(({ node }) => node))] : [];
  const bottom = baseline + 4 + nodes.length * laneHeight;
  const dot = (time, stored, tone) => h('circle', { class: `dot c-${tone}`, cx: percent(x(time)), cy: y(stored), r: 5 });
  const takeovers = spans.filter(({ takenFrom }) => takenFrom);
  const takeover = takeovers.at(-1);
  const reach = Math.min(arrival, end);
  const reached = last.to + ((total(t) - last.to) * (reach - last.end)) / (arrival - last.end);
  return plot(`Stored bytes over time${nodes.length > 0 ? `, fetched by ${nodes.join(', then ')}` : ''}`, bottom + 20,
    valueAxis(sizes, y),
    timeAxis(start, end, bottom + 15, 4),
    spans.map((span) => curve([[x(span.start), y(span.from)], [x(span.end), y(span.to)]], baseline, toneOf(spans, span))),
    nodes.map((node, i) => lane(spans, node, baseline + 10 + i * laneHeight, x)),
    arrival && h('line', { class: 'stroke dash c-run', x1: percent(x(last.end)), y1: y(last.to), x2: percent(x(reach)), y2: y(reached) }),
    arrival && h('text', { x: '100%', y: baseline - 6, 'text-anchor': 'end' }, `ends at about ${clockText(arrival)}`),
    takeovers.map((span) => [marker(x(span.start), 14, bottom, 'move'), dot(span.start, span.from, 'move')]),
    takeover && caption(x(takeover.start), 26, takeoverText(takeover), 'move'),
    t.status === 'RUNNING' && dot(last.end, last.to, 'run'));
}

function takeoverText({ start, takenFrom }) {
  const gap = (start - takenFrom.end) / 1000;
  return gap >= 1 ? `Taken over in ${duration(gap)}` : 'Taken over';
}

function lane(spans, node, y, x) {
  const own = spans.filter((span) => span.node === node);
  const { end, endReason } = own.at(-1);
  const name = node.length > maxLaneName ? `…${node.slice(1 - maxLaneName)}` : node; // the names of pods differ at their end
  const piece = (span) => h('rect', {
    class: `fill c-${span.error && span.to === span.from ? 'warn' : toneOf(spans, span)}`,
    x: percent(x(span.start)),
    width: percent(Math.max(0.3, x(span.end) - x(span.start))),
    y,
    height: 22,
    rx: 4,
  });
  const reasonAt = x(end) <= 50 ? x(end) : 100;
  const reason = caption(reasonAt, y + 15, endReasons[endReason], endReason === 'died' ? 'bad' : 'move');
  return [
    h('text', { class: 'lab', x: -8, y: y + 15, 'text-anchor': 'end' }, name),
    h('rect', { class: 'lane', width: '100%', y, height: 22, rx: 4 }),
    own.map(piece),
    endReason && x(end) < 70 && reason, // otherwise the text would cover the work
  ];
}

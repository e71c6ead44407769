// Charts with a zero baseline and labelled axes. Horizontal positions are in percent and vertical ones in pixels,
// so that a chart fills any width and its text never stretches. Times are in milliseconds since 1970.

import { h } from './dom.js';
import { byteUnits, clockText, dayText, secondText } from './format.js';

const timeSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200, 86_400]; // seconds
const day = 86_400_000;

export const percent = (x) => `${x.toFixed(2)}%`;

// scale divides the values from zero to most into round steps, at most maxSteps of them. The ticks count in
// units of the given size, and the highest tick names the unit.
export function scale(most, maxSteps, { size = 1, unit = '', whole = false } = {}) {
  const least = Math.max(1, most / size) / maxSteps;
  const power = 10 ** Math.floor(Math.log10(least));
  const round = [1, 2, 2.5, 5, 10].map((factor) => factor * power).find((candidate) => candidate >= least);
  const step = whole ? Math.ceil(round) : round;
  const steps = Math.ceil(Math.max(1, most / size) / step);
  const ticks = Array.from({ length: steps + 1 }, (_, i) => ({ value: i * step * size, text: (i * step).toLocaleString() }));
  ticks.at(-1).text += unit && ` ${unit}`;
  return { top: ticks.at(-1).value, ticks };
}

// byteScale is a scale in the unit that suits most, such as "MiB" or with the suffix "/s" "MiB/s".
export function byteScale(most, maxSteps, suffix = '') {
  const exponent = Math.floor(Math.log2(Math.max(1, most * 2.048)) / 10); // above 500, the next unit gives shorter labels
  const unit = byteUnits[exponent] + suffix;
  return scale(most, maxSteps, { size: 1024 ** exponent, unit, whole: exponent === 0 });
}

// valueAxis draws the grid of a scale. y returns the position of a value.
export const valueAxis = ({ ticks }, y) => ticks.map(({ value, text }) => [
  h('line', { class: value === 0 ? 'axis' : 'grid', x1: 0, x2: '100%', y1: y(value), y2: y(value) }),
  h('text', { x: -8, y: y(value) + 4, 'text-anchor': 'end' }, text),
]);

// timeAxis labels up to maxTicks round times between start and end, at the height y.
export function timeAxis(start, end, y, maxTicks) {
  const least = (end - start) / maxTicks;
  const step = 1000 * timeSteps.find((seconds) => seconds * 1000 >= least) || Math.ceil(least / day) * day;
  const format = step < 60_000 ? secondText : step < day ? clockText : dayText;
  const zone = new Date(start).getTimezoneOffset() * 60_000; // times are round on the user's clock
  const labels = [];
  for (let time = Math.ceil((start - zone) / step) * step + zone; time <= end; time += step) {
    const x = (100 * (time - start)) / (end - start);
    labels.push(h('text', { x: percent(x), y, 'text-anchor': x > 95 ? 'end' : x < 5 ? 'start' : 'middle' }, format(time)));
  }
  return labels;
}

// curve joins points [x, y], and shades the area between them and the baseline.
export function curve(points, baseline, tone) {
  if (points.length === 0) return null;
  const line = `M${points.map(([x, y]) => `${x.toFixed(2)},${y.toFixed(1)}`).join(' ')}`;
  const area = `${line}V${baseline}H${points[0][0].toFixed(2)}z`;
  return h('svg', { class: `c-${tone}`, viewBox: `0 0 100 ${baseline}`, width: '100%', height: baseline, preserveAspectRatio: 'none' },
    h('path', { class: 'area', d: area }),
    h('path', { class: 'stroke', d: line }));
}

// caption writes text beside the position x, on the side that has more room.
export function caption(x, y, text, tone) {
  const onLeft = x > 50;
  return h('text', { class: `lab c-${tone}`, x: percent(x), dx: onLeft ? -8 : 8, y, 'text-anchor': onLeft ? 'end' : 'start' }, text);
}

export const marker = (x, y1, y2, tone) => h('line', { class: `stroke dash c-${tone}`, x1: percent(x), x2: percent(x), y1, y2 });

// plot is the frame of a chart, with room for the labels of its value axis. Screen readers get only the label.
export const plot = (label, height, ...content) => h('figure', { class: 'chart' },
  h('svg', { class: 'plot', height, role: 'img', 'aria-label': label }, content));

// samplesOf converts a RateHistory of the API, which is absent if nothing has moved.
export function samplesOf(history) {
  if (!history) return [];
  const { rates, endTime, interval } = history;
  const timeOf = (i) => Date.parse(endTime) - (rates.length - 1 - i) * parseFloat(interval) * 1000;
  return rates.map((rate, i) => ({ time: timeOf(i), rate: Number(rate) }));
}

// speedChart draws samples { time, rate } in bytes per second, oldest first. Each of the events { time, text } gets
// a dashed line, and the last one its text, because several texts would overlap. Charts that stand side by side
// share start, end and most, the highest rate.
export function speedChart({ label, samples, events = [], height = 84, tone = 'run', most = 0, start, end = Date.now() }) {
  const from = Math.min(start ?? samples[0]?.time ?? end, end - 60_000);
  const shown = samples.filter(({ time }) => time >= from);
  const peak = Math.max(most, ...shown.map(({ rate }) => rate));
  const rates = byteScale(peak || 1024 ** 2, 2, '/s');
  const baseline = height - 18;
  const x = (time) => Math.min(100, (100 * (new Date(time) - from)) / (end - from));
  const y = (rate) => baseline - (rate / rates.top) * (baseline - 8);
  const marks = events.filter(({ time }) => x(time) >= 0);
  const last = marks.at(-1);
  return plot(label, height,
    valueAxis(rates, y),
    timeAxis(from, end, height - 3, 3),
    curve(shown.map(({ time, rate }) => [x(time), y(rate)]), baseline, tone),
    marks.map(({ time }) => marker(x(time), 4, baseline, 'move')),
    last?.text && caption(x(last.time), baseline - 8, last.text, 'move'));
}

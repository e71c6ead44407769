// What has happened to a transfer, derived from its last attempts.

import { h } from '../lib/dom.js';
import { bytes, callerText, capitalized, moment } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { statusIcon, table } from '../lib/widgets.js';
import { done } from './describe.js';

// Why a node gave a transfer up, by Attempt.end_reason.
export const endReasons = {
  died: 'stopped answering',
  drained: 'handed it over',
  balanced: 'shared its load',
};

const storedAt = (attempt) => Number(attempt.offset) + Number(attempt.laterBytes ?? 0);

// spansOf returns the attempts with their times in milliseconds, and with the bytes that were stored at their start
// (from) and at their end (to). offset is the first byte that was missing. takenFrom is the span before, if another
// node has made it.
export function spansOf(t) {
  const attempts = t.attemptHistory;
  const lastEnd = t.status === 'RUNNING' ? Date.now() : Date.parse(t.finishTime ?? t.updateTime);
  const spans = attempts.map((attempt, i) => {
    const next = attempts[i + 1];
    const start = Date.parse(attempt.time);
    const from = storedAt(attempt);
    const end = Date.parse(attempt.endTime ?? next?.time) || lastEnd;
    const to = next ? storedAt(next) : done(t);
    return { ...attempt, offset: Number(attempt.offset), start, end: Math.max(start, end), from, to: Math.max(from, to) };
  });
  spans.forEach((span, i) => {
    const before = spans[i - 1];
    if (before?.node && span.node && before.node !== span.node) span.takenFrom = before;
  });
  return spans;
}

function startEvent(t, span, first) {
  const { start: time, node, from, takenFrom, error } = span;
  const stored = bytes(from);
  if (takenFrom) {
    const text = [h('b', { class: 'takeover' }, `Took over from ${takenFrom.node}`), from > 0 && ' and continued'];
    return { time, node, stored, mark: icon('hop', 'move'), text };
  }
  // An upload makes several requests for one start, and a retry that fails at once says nothing new.
  const again = !first && from === 0;
  if ((error && span.to === from) || (again && !t.progress?.restarts)) return undefined;
  const text = from > 0 ? 'Continued' : again ? 'Started again' : 'Started';
  return { time, node, stored, mark: icon('play', 'soft'), text };
}

// eventsOf lists the events, oldest first. Failures in a row with the same message become one event.
function eventsOf(t) {
  const events = [{ time: t.createTime, mark: icon('plus', 'soft'), text: 'Created' }];
  spansOf(t).forEach((span, i) => {
    const { node, error, endReason } = span;
    const start = startEvent(t, span, i === 0);
    if (start) events.push(start);
    const last = events.at(-1);
    if (error && last.text === error.message) {
      last.times++;
    } else if (error) {
      const time = span.to > span.from ? span.end : span.start;
      events.push({ time, node, mark: statusIcon('attention'), text: error.message, times: 1 });
    }
    if (!endReason) return;
    const mark = endReason === 'died' ? statusIcon('failed') : icon('hop', 'soft');
    events.push({ time: span.end, node, mark, text: capitalized(endReasons[endReason] ?? endReason) });
  });
  if (t.finishTime) events.push({ time: t.finishTime, mark: statusIcon(t.status.toLowerCase()), text: endText(t) });
  return events;
}

// endText names the cause of a failure only if the last attempt does not.
function endText(t) {
  const known = t.error?.code === t.attemptHistory.at(-1)?.error?.code;
  const cause = t.status === 'FAILED' ? !known && t.error?.message : t.cancelReason;
  return [capitalized(t.status) + (t.canceledBy && ` by ${callerText(t.canceledBy, t.canceledByUser)}`), cause].filter(Boolean).join(': ');
}

export function historyTable(t, withNodes) {
  const columns = [
    ['Time', 'number soft', (event) => moment(event.time)],
    withNodes && ['Node', 'node', (event) => event.node],
    ['Event', 'name', ({ mark, text, times }) => h('div', { class: 'marked' }, mark, h('span', {}, text, times > 1 && ` (${times} times)`))],
    ['Stored', 'number num soft', (event) => event.stored],
  ];
  return table({ label: 'Events, newest first', kind: 'timeline', columns: columns.filter(Boolean), items: eventsOf(t).reverse() });
}

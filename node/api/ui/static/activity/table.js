// One section of Activity as a table. All sections have the same columns, so that they read as one list.

import { h } from '../lib/dom.js';
import { age, clockText, dayText, duration, isToday, moment, secondsBetween, speed } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { link, statusIcon, withUnit } from '../lib/widgets.js';
import { changed } from './query.js';

const withoutSeconds = (text) => text.replace(/(?<=min) \d+ s$/, '');

// ahead rounds the time until a moment to its largest unit.
function ahead(time) {
  const seconds = secondsBetween(Date.now(), time);
  const unit = [86_400, 3600, 60, 1].find((length) => seconds >= length);
  return unit ? `in ${duration(Math.round(seconds / unit) * unit)}` : 'now';
}

const endedAt = (time) => (isToday(time) ? clockText(time) : dayText(time));

// The headings of the state and of the time, and how the time is written.
const layouts = {
  attention: { state: 'What happened', time: 'Since', format: age },
  running: { state: 'Progress', time: 'Left' },
  scheduled: { state: 'Schedule', time: 'Next', format: ahead },
  ended: { state: 'Result', time: 'Finished', format: endedAt },
};

// Only a remedy is a button with text. The other buttons have these icons, by their key.
const shapes = { Pause: 'pause', Resume: 'play', Run: 'play', Download: 'save', Edit: 'edit', Acknowledge: 'x', Cancel: 'x', Delete: 'trash' };

export function sectionTable(page, part, { first, cluster }) {
  const { name, title, rows, more } = part;
  const layout = { ...layouts[name], running: name === 'running', cluster };
  const heading = (classes, content, colspan) => h('th', { scope: 'col', class: classes, colspan }, content);
  const showAll = h('a', { class: 'link', href: changed(page.query, { section: name }), 'aria-label': `Show all of ${title}` }, 'Show all');
  const columns = ['pick', 'name', 'kind', 'route', 'state', 'speed', 'left', cluster && 'node', 'act'].filter(Boolean);
  return h('table', { key: name, class: `work dense ${name}-rows`, 'aria-label': title },
    h('colgroup', {}, columns.map((column) => h('col', { class: column }))),
    h('thead', {}, h('tr', {},
      h('td', { class: 'pick' }, page.selection.sectionBox(part)),
      heading('name', h('h2', {}, title)),
      heading('kind', h('span', { class: 'unseen' }, 'Kind')),
      heading('route', h('div', { class: first ? 'ends' : 'unseen' }, h('span', {}, 'From'), h('span', {}, ' '), h('span', {}, 'To'))),
      heading('state', layout.state, stateSpan(layout)),
      layout.running && heading('speed num', 'Speed'),
      heading('left num', layout.time),
      layout.running && cluster && heading('node', 'Node'),
      h('td', { class: 'act' }, more && showAll))),
    h('tbody', {}, rows.map((row) => [
      rowView(page, row, layout),
      row.members?.map((member) => rowView(page, member, layout, row)),
      row.moreMembers && h('tr', { key: `${row.key}/more`, class: 'child' },
        h('td', { class: 'pick' }), h('th', { scope: 'row', class: 'name', colspan: columns.length - 1 }, row.moreMembers)),
    ])));
}

// Outside the section Running, the state also takes the room of the speed and of the node.
const stateSpan = ({ running, cluster }) => (running ? 1 : 2 + Number(cluster));

function rowView(page, row, layout, group) {
  const key = group ? `${group.key}/${row.key}` : row.key;
  const { running, cluster } = layout;
  const wide = running && row.rate === undefined;
  return h('tr', { key, 'data-row': key, class: group && 'child' },
    h('td', { class: 'pick' }, statusIcon(row.tone, row.status), row.transfer && page.selection.rowBox(row)),
    h('th', { scope: 'row', class: 'name', title: row.name }, link(row.href, row.name), row.toggle, !group && h('small', {}, row.note)),
    h('td', { class: 'kind soft' }, row.kind),
    h('td', { class: 'route soft' }, row.route),
    h('td', { class: row.wraps ? 'state wraps' : 'state', colspan: wide ? 2 : stateSpan(layout) }, row.state),
    running && !wide && h('td', { key: 'speed', class: 'speed num' }, withUnit(speed(row.rate))),
    h('td', { key: 'left', class: running ? 'left num' : 'left num soft' }, running ? withoutSeconds(row.left || '') : timeCell(row)),
    running && cluster && h('td', { key: 'node', class: 'node soft' }, row.section === 'running' && nodeCell(row)),
    h('td', { key: 'act', class: 'act' }, actionsCell(row)));
}

function timeCell({ time, section }) {
  return time && h('time', { title: moment(time) }, layouts[section].format?.(time));
}

function nodeCell({ node, formerNode }) {
  if (!node || !formerNode) return h('span', { title: node }, node);
  return h('span', { class: 'tag move', title: `${node} took over from ${formerNode}` },
    h('bdi', {}, formerNode), icon('to', 's', 'taken over by'), h('bdi', {}, node));
}

// The first action of a row is drawn last, so that these line up in all rows. In a row that needs attention, it is the remedy.
function actionsCell({ actions, section }) {
  const [first, ...others] = actions.filter(Boolean);
  if (!first) return null;
  const icons = others.map((action) => compact(action, false));
  return [icons, compact(first, section === 'attention')];
}

// compact makes a button of any screen fit into a row.
function compact(button, isRemedy) {
  const { key, class: classes } = button.props;
  const shape = !isRemedy && shapes[key];
  const props = { ...button.props, 'data-action': key };
  if (shape) return h(button.tag, { ...props, class: 'quiet sm', title: key }, icon(shape));
  return h(button.tag, { ...props, class: `${classes || ''} sm` }, button.children);
}

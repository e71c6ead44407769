// The tabs, menus and search above the list. Each of them changes the address.

import { h } from '../lib/dom.js';
import { icon } from '../lib/icons.js';
import { searchBox } from '../lib/widgets.js';
import { statusText } from '../transfers/describe.js';
import { anyStatus, changed, kinds, sections } from './query.js';
import { orders } from './rows.js';

const statuses = ['RUNNING', 'QUEUED', 'PAUSED', 'IDLE', 'FAILED', 'COMPLETED', 'CANCELED'];
const filterLabels = { group: 'Transfer group', completionGroup: 'Completion group', takenFrom: 'Taken over from', labels: 'Label' };

// menu has options [text, address, selected].
function menu(name, label, options) {
  const onchange = ({ target }) => location.assign(options[target.selectedIndex][1]);
  return h('select', { key: name, name, class: 'quiet', 'aria-label': label, onchange },
    options.map(([text, , selected]) => h('option', { key: text.replace(/ \([^(]*$/, ''), selected }, text)));
}

function tabs(query, attention) {
  const tab = (section, text, note) => h('a', {
    href: changed(query, { ...anyStatus, section }),
    'aria-current': section === query.section && 'true',
  }, text, note && h('span', {}, ` ${note}`));
  return h('nav', { class: 'tabs', 'aria-label': 'Filter' },
    tab('', 'All'),
    Object.entries(sections).map(([name, section]) => tab(name, section.tab, name === 'attention' && attention.all > 0 && attention.text)));
}

function kindMenu(query) {
  const option = ([kind, text]) => [text, changed({ ...query, filter: {} }, { kind }), kind === query.kind];
  return menu('kind', 'Kind', [['', 'All kinds'], ...Object.entries(kinds)].map(option));
}

function statusMenu({ query, summary }) {
  const option = (text, n, changes) => {
    const wanted = { ...anyStatus, ...changes };
    const selected = Object.entries(wanted).every(([key, value]) => value === (query.filter[key] ?? ''));
    return (n > 0 || selected || !changes) && [`${text} (${n.toLocaleString()})`, changed(query, { ...wanted, section: '' }), selected];
  };
  const all = Object.values(summary.transfers).reduce((sum, n) => sum + n, 0);
  return menu('status', 'Status', [
    option('Any status', all),
    ...statuses.map((status) => option(statusText(status), summary.transfers[status], { status })),
    option('With a problem', summary.needsAttention, { needsAttention: 'true' }),
    ...Object.entries(summary.attentionCodes).map(([code, n]) => option(`Error ${code}`, n, { needsAttention: 'true', attentionCode: code })),
  ].filter(Boolean));
}

function orderMenu(query) {
  const option = ([orderBy, { label }]) => [label, changed(query, { orderBy }), orderBy === query.orderBy];
  return menu('order', 'Sort order', [['', { label: 'Usual order' }], ...Object.entries(orders)].map(option));
}

// filterTags shows the filters that have no menu, each as a link that removes it.
function filterTags(query) {
  return Object.entries(query.filter).filter(([key]) => !(key in anyStatus)).map(([key, value]) => {
    const text = `${filterLabels[key] ?? key} ${value}`;
    return h('a', { key, class: 'tag run', href: changed(query, { [key]: '' }), 'aria-label': `Remove the filter ${text}` }, h('bdi', {}, text), icon('x', 's'));
  });
}

export function toolsView(page, attention) {
  const { query } = page;
  return h('header', { key: 'tools', class: 'tools' },
    tabs(query, attention),
    filterTags(query),
    h('div', { key: 'menus', class: 'menus' }, kindMenu(query), query.kind === 'transfers' && statusMenu(page), orderMenu(query)),
    h('label', { key: 'search', class: 'box' },
      icon('search'),
      searchBox(page, 'Search names, hosts, folders', (search) => changed(query, { search })),
      h('kbd', { class: 'wide', 'aria-hidden': 'true' }, '/')));
}

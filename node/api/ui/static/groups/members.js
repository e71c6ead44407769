// The transfers of a group, as its screen lists them.

import { panel } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { address, bar, empty, link, table } from '../lib/widgets.js';
import { amount, name, percent, statusBadge, total, why } from '../transfers/describe.js';

export const firstMembers = 200;
const moreMembers = 1000;

const progress = (t) => total(t) !== undefined && h('span', { class: 'usage' }, bar(`Progress of ${name(t)}`, percent(t), 100), amount(t));

const columns = [
  ['Name', 'name', (t) => link(address('transfers', t.id), name(t))],
  ['Status', 'status', (t) => [statusBadge(t), h('small', {}, why(t))]],
  ['Progress', 'number', progress],
];

// members lists the members of page.group, each with its buttons. filter, if any, selects all of them in Activity.
export function members(page, filter, buttonsOf) {
  const { listed, cut } = page.group;
  const all = filter && h('a', { class: 'link push', href: address('activity', null, filter) }, 'Show all in Activity');
  const actions = [h('span', { class: 'unseen' }, 'Actions'), 'action', (t) => h('div', { class: 'buttons' }, buttonsOf(t))];
  const list = table({ label: 'Transfers', columns: [...columns, actions], items: listed, key: (t) => t.id });
  const onclick = () => {
    page.limit += moreMembers;
    page.reload();
  };
  return panel({ kind: 'members', title: 'Transfers', beside: all },
    listed.length > 0 ? list : empty('There are no transfers to show.'),
    cut && h('p', { key: 'more' }, h('button', { class: 'quiet', onclick }, 'Show more transfers')));
}

// The transfers of a group, as its screen lists them.

import { panel } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { address, bar, empty, link, table } from '../lib/widgets.js';
import { amount, name, percent, statusBadge, total, why } from '../transfers/describe.js';

const progress = (t) => total(t) !== undefined && h('span', { class: 'usage' }, bar(`Progress of ${name(t)}`, percent(t), 100), amount(t));

const columns = [
  ['Name', 'name', (t) => link(address('transfers', t.id), t.status ? name(t) : t.id)],
  ['Status', 'status', (t) => t.status && [statusBadge(t), h('small', {}, why(t))]],
  ['Progress', 'number', progress],
];

// members lists the first transfers, and links to all those that filter selects. A transfer may have only its ID.
export function members(transfers, filter, ...moreColumns) {
  const all = h('a', { class: 'link push', href: address('transfers', null, filter) }, 'Show all in Activity');
  const list = table({ label: 'Transfers', columns: [...columns, ...moreColumns], items: transfers, key: (t) => t.id });
  return panel({ kind: 'members', title: 'Transfers', beside: all }, transfers.length > 0 ? list : empty('There are no transfers to show.'));
}

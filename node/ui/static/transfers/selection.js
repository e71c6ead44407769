// The checkboxes of the list of transfers, and the bar with actions for the selection.

import { h } from '../lib/dom.js';
import { buttons } from './actions.js';
import { name } from './describe.js';

export class Selection {
  #page;
  #ids = new Set();
  #allMatching = false; // the selection includes the matches on other pages
  #lastIndex;

  constructor(page) {
    this.#page = page;
  }

  #set(transfers, selected) {
    for (const { id } of transfers) selected ? this.#ids.add(id) : this.#ids.delete(id);
    this.#allMatching = false;
    this.#page.draw();
  }

  #selected() {
    return this.#page.transfers.filter((t) => this.#ids.has(t.id));
  }

  headerBox() {
    const { transfers } = this.#page;
    const n = this.#selected().length;
    const all = n === transfers.length;
    return h('input', { type: 'checkbox', 'aria-label': 'Select all on this page', checked: all, indeterminate: n > 0 && !all, onchange: () => this.#set(transfers, !all) });
  }

  // With Shift, a click also affects the rows up to the previous click.
  rowBox(t) {
    const onclick = (event) => {
      const { transfers } = this.#page;
      const index = transfers.findIndex(({ id }) => id === t.id);
      const from = event.shiftKey ? this.#lastIndex ?? index : index;
      this.#lastIndex = index;
      this.#set(transfers.slice(Math.min(index, from), Math.max(index, from) + 1), event.target.checked);
    };
    return h('input', { type: 'checkbox', 'aria-label': `Select ${name(t)}`, checked: this.#ids.has(t.id), onclick });
  }

  bar() {
    const page = this.#page;
    const selected = this.#selected();
    const filter = filterOf(page.params);
    const canExtend = !this.#allMatching && page.next && filter && selected.length === page.transfers.length;
    const extend = () => {
      this.#allMatching = true;
      page.draw();
    };
    return h('div', { class: 'bulk', role: 'group', 'aria-label': 'Selected transfers' }, selected.length > 0 && [
      h('b', {}, this.#allMatching ? 'All matches are selected' : `${selected.length} selected`),
      buttons(page, selected, { filter: this.#allMatching && filter }),
      canExtend && h('button', { key: 'all', onclick: extend }, 'Select all matches'),
      h('button', { key: 'none', onclick: () => this.#set(page.transfers, false) }, 'Clear selection'),
    ]);
  }
}

// filterOf converts the parameters of the address to the filter of a bulk action. An unknown
// parameter yields undefined: dropping it would select more transfers than the list shows.
function filterOf(params) {
  const { orderBy, pageToken, status, needsAttention, ...texts } = Object.fromEntries(params);
  if (!Object.keys(texts).every((key) => ['search', 'group', 'completionGroup', 'attentionCode'].includes(key))) return undefined;
  return { ...texts, statuses: status ? status.split(',') : [], needsAttention: needsAttention === 'true' };
}

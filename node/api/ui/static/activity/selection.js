// The checkboxes of the transfers in Activity, and the bar with actions for the selection.

import { h } from '../lib/dom.js';
import { buttons } from '../transfers/actions.js';
import { changed } from './query.js';

const transfersOf = ({ rows }) => rows.flatMap((row) => [row, ...row.members ?? []]).map((row) => row.transfer).filter(Boolean);

export class Selection {
  #page;
  #shown = []; // the transfers in the order of their rows
  #ids = new Set();
  #allMatching = false; // the selection includes the matches on other pages
  #lastID;

  constructor(page) {
    this.#page = page;
  }

  // offer tells the selection which sections are shown. A member of a group may have two rows.
  offer(parts) {
    this.#shown = [...new Map(parts.flatMap(transfersOf).map((t) => [t.id, t])).values()];
  }

  #set(transfers, selected) {
    for (const { id } of transfers) selected ? this.#ids.add(id) : this.#ids.delete(id);
    this.#allMatching = false;
    this.#page.draw();
  }

  // An action moves rows to other sections or out of sight. If they stayed selected, the next action would hit them too.
  #clear = () => {
    this.#ids.clear();
    this.#set([], false);
  };

  sectionBox(part) {
    const transfers = transfersOf(part);
    const n = transfers.filter((t) => this.#ids.has(t.id)).length;
    const all = n === transfers.length;
    const onchange = () => this.#set(transfers, !all);
    return transfers.length > 0
      && h('input', { type: 'checkbox', 'aria-label': `Select the transfers of ${part.title}`, checked: all, indeterminate: n > 0 && !all, onchange });
  }

  // With Shift, a click also affects the rows up to the previous click.
  rowBox({ transfer, name }) {
    const onclick = (event) => {
      const ids = this.#shown.map(({ id }) => id);
      const index = ids.indexOf(transfer.id);
      const from = event.shiftKey && ids.includes(this.#lastID) ? ids.indexOf(this.#lastID) : index;
      this.#lastID = transfer.id;
      this.#set(this.#shown.slice(Math.min(index, from), Math.max(index, from) + 1), event.target.checked);
    };
    return h('input', { type: 'checkbox', 'aria-label': `Select ${name}`, checked: this.#ids.has(transfer.id), onclick });
  }

  bar() {
    const page = this.#page;
    const selected = this.#shown.filter((t) => this.#ids.has(t.id));
    return selected.length > 0 && h('div', { key: 'bulk', class: 'bulk card', role: 'group', 'aria-label': 'Selected transfers' },
      h('b', {}, this.#allMatching ? 'All matches are selected' : `${selected.length} selected`),
      buttons(page, selected, { filter: this.#allMatching && filterOf(page.query), onDone: this.#clear }),
      this.#extension(selected),
      h('button', { key: 'none', class: 'quiet', onclick: this.#clear }, 'Clear selection'));
  }

  // extension offers the next larger selection.
  #extension(selected) {
    const { query, lists } = this.#page;
    const button = (text, onclick) => h('button', { key: 'all', class: 'quiet push', onclick }, text);
    const selectMatches = () => {
      this.#allMatching = true;
      this.#page.draw();
    };
    if (selected.length < this.#shown.length) return button('Select all on this page', () => this.#set(this.#shown, true));
    if (this.#allMatching || !lists.page?.nextPageToken) return null;
    if (filterOf(query)) return button('Select all matches', selectMatches);
    return query.section && button('Select more by status', () => location.assign(changed(query, { kind: 'transfers', section: '' })));
  }
}

// filterOf converts the parameters of the address to the filter of a bulk action. It returns undefined for a section
// or a parameter that a filter cannot express: dropping it would select more transfers than the list shows.
function filterOf({ section, search, filter }) {
  const { status, needsAttention, ...texts } = filter;
  const known = Object.keys(texts).every((key) => ['group', 'completionGroup', 'attentionCode', 'takenFrom'].includes(key));
  if (section || !known) return undefined;
  return { ...texts, search, statuses: status ? status.split(',') : [], needsAttention: ['true', '1'].includes(needsAttention) };
}

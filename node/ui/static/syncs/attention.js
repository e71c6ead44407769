// The syncs that need attention, as the list of transfers counts and shows them.

import { Failure } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { address, link } from '../lib/widgets.js';
import { listSyncs, needsAttention, pollDelay, statusBadge, why } from './describe.js';
import { sectionOf, syncLink } from './title.js';

const pollInterval = 30_000; // ms
const maxShown = 10;

// watchSyncs keeps page.troubledSyncs current during one call of the screen's run.
export function watchSyncs(page) {
  const { signal } = page;
  let timer;
  const load = async () => {
    let syncs = [];
    try {
      syncs = await listSyncs(signal);
      page.troubledSyncs = syncs.filter(needsAttention);
      page.changed();
    } catch (error) {
      if (!(error instanceof Failure) && !signal.aborted) throw error; // the screen reports a lost server
    }
    if (!signal.aborted) timer = setTimeout(load, pollDelay(pollInterval, syncs));
  };
  signal.addEventListener('abort', () => clearTimeout(timer));
  page.troubledSyncs ??= [];
  load();
}

const headings = { syncs: (n) => count(n, 'sync'), copies: (n) => (n === 1 ? '1 copy or move' : `${n} copies and moves`) };

export const troubledSyncs = (page) => Object.entries(headings).map(([section, heading]) => {
  const syncs = page.troubledSyncs.filter((sync) => sectionOf(sync) === section);
  return syncs.length > 0 && h('section', { key: section, class: 'approval' },
    h('h2', {}, link(address(section, null, { show: 'attention' }), heading(syncs.length))),
    syncs.slice(0, maxShown).map((sync) => h('div', {}, syncLink(sync), ' ', statusBadge(sync), ' ', why(sync))));
});

// Keyboard shortcuts. A row of a list takes part if it has the attribute data-row, which identifies it.

import { ask } from './dialog.js';
import { $, h } from './dom.js';

const offKey = 'godwit-shortcuts-off';

const currentRow = () => document.activeElement?.closest('[data-row]');
const allRows = () => [...document.querySelectorAll('[data-row]')];
const focusRow = (row) => row?.querySelector('a')?.focus();
const clickInRow = (selector) => currentRow()?.querySelector(selector)?.click();

function step(distance) {
  const rows = allRows();
  const index = rows.indexOf(currentRow());
  focusRow(index < 0 ? rows[0] : rows[index + distance]);
}

const searchField = () => $('main [type=search]');

// A user starts typing before the field is there. Those letters must not pause or select a row.
let wantsSearch = false; // on a screen that is still loading
let wantsNew = false;

function search() {
  wantsSearch = !searchField();
  if (wantsSearch) location.assign('#/activity');
  else searchField().focus();
}

async function openNew() {
  wantsNew = true;
  try {
    await $('#new')?.onclick();
  } finally {
    wantsNew = false;
  }
}

// The browser itself handles the keys without an action.
const shortcuts = {
  '/': { text: 'Search', action: search },
  n: { text: 'New', action: openNew },
  j: { text: 'Next row', action: () => step(1) },
  k: { text: 'Previous row', action: () => step(-1) },
  Enter: { text: 'Open the row' },
  x: { text: 'Select the transfer', action: () => clickInRow('[type=checkbox]') },
  p: { text: 'Pause or resume', action: () => clickInRow('[data-action=Pause], [data-action=Resume]') },
  Escape: { text: 'Close a dialog, or leave the search' },
  '?': { text: 'Show this list', action: showShortcuts },
};

export async function showShortcuts() {
  const values = await ask({
    title: 'Keyboard shortcuts',
    content: h('dl', { class: 'facts' },
      Object.entries(shortcuts).map(([key, { text }]) => h('div', {}, h('dt', {}, h('kbd', {}, key)), h('dd', {}, text)))),
    fields: [{ name: 'on', label: 'Use these shortcuts', type: 'checkbox', checked: !localStorage.getItem(offKey) }],
    action: 'Save',
  });
  if (values) localStorage.setItem(offKey, values.on ? '' : 'true');
}

export function handleKey(event) {
  const { key, target } = event;
  if (event.ctrlKey || event.metaKey || event.altKey || $('dialog[open]')) return;
  if (key === 'Escape') wantsSearch = false;
  if (key === 'Escape' && target.type === 'search') {
    event.preventDefault(); // The browser would clear the search.
    $('main').focus();
  }
  const typing = wantsSearch || wantsNew || target.matches('textarea, select, input:not([type=checkbox], [type=radio])');
  const action = shortcuts[key]?.action;
  if (typing || !action || localStorage.getItem(offKey)) return;
  event.preventDefault();
  action();
}

// keepingFocus calls draw. If that moves or removes the focused element, the focus would otherwise go to the top of the page.
export function keepingFocus(draw) {
  const focused = document.activeElement;
  const key = currentRow()?.dataset.row;
  const parent = focused.closest('main *')?.parentElement;
  const siblings = new Set(parent?.children);
  draw();
  if (wantsSearch && searchField()) search();
  if (!parent || document.activeElement !== document.body) return;
  const successor = [...parent.querySelectorAll(':scope > button')].find((button) => !siblings.has(button)); // such as Resume for Pause
  const rowLink = key && allRows().find((row) => row.dataset.row === key)?.querySelector('a');
  [focused, successor, rowLink, $('main')].find((element) => element?.isConnected).focus({ preventScroll: true });
}

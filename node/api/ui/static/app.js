// The frame of the page: routing, header and sign-in.

import { onSignIn, token } from './lib/api.js';
import { ask, closeDialogs, field } from './lib/dialog.js';
import { $, h, render } from './lib/dom.js';
import { callerText, decoded } from './lib/format.js';
import { bird, icon } from './lib/icons.js';
import { handleKey, showShortcuts } from './lib/keys.js';
import { healthBadge, loadNodes } from './lib/nodes.js';
import { Page, loadModule } from './lib/page.js';
import { caller, identify, may, namespaceAddress } from './lib/session.js';
import { address, facts, finishSearch } from './lib/widgets.js';

// The header links to an entry if the caller may call one of its methods.
const entries = {
  activity: { label: 'Activity', shape: 'pulse', methods: ['TransferService/ListTransfers'] },
  files: { label: 'Files', shape: 'folder', methods: ['PlaceService/ListEntries'] },
  remotes: { label: 'Remotes', shape: 'globe', methods: ['RemoteService/ListRemotes'] },
  cluster: { label: 'Cluster', shape: 'nodes', methods: ['ClusterService/ListNodes', 'ClusterService/ListHosts', 'ClusterService/ListLinks'] },
};

// The sections, by the first part of the address. list is the module of #/SECTION and detail that
// of #/SECTION/ID; a module is loaded when it is first shown. A section without a list is a part
// of an entry, and #/SECTION leads there with the given parameters.
const sections = {
  activity: { list: './activity/list.js' },
  files: { list: './files/browse.js', detail: './files/browse.js' },
  remotes: { list: './remotes/list.js' },
  cluster: { list: './cluster/overview.js' },
  transfers: { entry: 'activity', params: { kind: 'transfers' }, detail: './transfers/detail.js' },
  copies: { entry: 'activity', params: { kind: 'copies' }, detail: './syncs/detail.js' },
  syncs: { entry: 'activity', params: { kind: 'syncs' }, detail: './syncs/detail.js' },
  warm: { entry: 'activity', params: { kind: 'warm' }, detail: './warm/detail.js' },
  sets: { entry: 'activity', params: { kind: 'groups' }, detail: './groups/detail.js' },
  groups: { entry: 'activity', params: { kind: 'groups' }, detail: './groups/queue.js' },
  nodes: { entry: 'cluster', params: { section: 'nodes' } },
  hosts: { entry: 'cluster', params: { section: 'hosts' } },
  links: { entry: 'cluster', params: { section: 'links' } },
  add: { entry: 'activity', dialog: './new/dialog.js' },
};
const themes = [['', 'Auto'], ['light', 'Light'], ['dark', 'Dark']];
const anonymous = 'api'; // the caller's name on a server without authentication
const themeKey = 'godwit-theme';
const healthInterval = 3000; // ms
const hiddenTimeout = 10_000; // ms until a hidden page stops its requests

let route;
let page;
let healthWatch;
let hiddenTimer;

// currentRoute reads the address, and replaces one that leads to an entry.
function currentRoute() {
  const [path, query] = location.hash.split('?');
  const [first, id] = path.replace(/^#?\/?/, '').split('/').map(decoded);
  const section = Object.hasOwn(sections, first) ? first : 'activity';
  const { list, detail, dialog, entry = section, params: added } = sections[section];
  const params = new URLSearchParams(query);
  const module = (id && detail) || list;
  if (module) return { section, entry, id, module, params };
  history.replaceState(null, '', address(entry, null, { ...Object.fromEntries(params), ...added }));
  return { ...currentRoute(), dialog };
}

// open shows the screen that the address names. If only parameters have changed, the old content
// stays until the new content is loaded, so that the user can keep typing.
function open() {
  const previous = route;
  page?.close();
  closeDialogs();
  route = currentRoute();
  page = new Page(route, prepare);
  drawHeader();
  if (previous?.module !== route.module || previous.id !== route.id) {
    render($('main'), [h('p', {}, 'Loading …')]);
    if (previous) $('main').focus();
    window.scrollTo(0, 0);
  }
  page.start();
  stopWhenHidden();
}

// A tab that is opened in the background is hidden without any event.
function stopWhenHidden() {
  clearTimeout(hiddenTimer);
  if (document.hidden) hiddenTimer = setTimeout(() => page.stop(), hiddenTimeout);
}

const mayEnter = (name) => entries[name].methods.some(may);
const mayCreate = () => may('TransferService/CreateTransfer') || may('SyncService/CreateSync');

// prepare identifies the user. An address without a section leads to the first entry that the user's
// role allows.
async function prepare(signal) {
  await identify(signal);
  healthWatch ??= watchHealth();
  drawHeader();
  const first = Object.keys(entries).find(mayEnter);
  if (!location.hash && first && first !== route.entry) location.replace(`#/${first}`);
  if (route.dialog) showNew();
  route.dialog = undefined;
}

async function watchHealth() {
  if (!document.hidden) await loadNodes();
  drawHeader();
  page.changed();
  setTimeout(watchHealth, healthInterval);
}

function showNew() {
  finishSearch(); // Later, its change of the address would close the dialog.
  return page.attempt('New', async () => {
    if (!mayCreate()) return page.say('Your role cannot add transfers.', true);
    const { openNew } = await loadModule(sections.add.dialog);
    return openNew(page);
  });
}

function useTheme(theme) {
  localStorage.setItem(themeKey, theme);
  document.documentElement.dataset.theme = theme;
}

function identity() {
  const { role, namespace, namespaces } = caller;
  const onchange = (event) => location.assign(namespaceAddress(event.target.value, route.entry));
  const options = namespaces.map((name) => [name, name]);
  const several = namespaces.length > 1;
  return h('div', { key: 'identity', class: 'identity' },
    facts([['Signed in as', caller.name !== anonymous && callerText(caller.name, caller.user)]]),
    several && field({ name: 'namespace', label: 'Namespace', value: namespace, options, onchange }),
    facts([['Namespace', !several && namespace], ['Role', role]]));
}

function accountMenu() {
  const theme = document.documentElement.dataset.theme;
  const label = [caller?.namespace, caller?.user].filter(Boolean).join(' · ');
  return [
    h('button', { key: 'account', class: 'quiet account', popovertarget: 'account', 'aria-label': `Account: ${label}` },
      h('bdi', {}, label), icon('down', 's')),
    h('div', { key: 'menu', id: 'account', class: 'card pad', popover: true },
      caller && identity(),
      field({ name: 'theme', label: 'Theme', value: theme, options: themes, onchange: (event) => useTheme(event.target.value) }),
      h('p', { key: 'buttons', class: 'buttons' },
        h('button', { onclick: showShortcuts }, 'Shortcuts'),
        token.get() && h('button', { onclick: signOut }, 'Sign out'))),
  ];
}

function entryLink(name) {
  const { label, shape } = entries[name];
  return h('a', { key: name, href: `#/${name}`, 'aria-current': name === route.entry && 'page' }, icon(shape), label);
}

function drawHeader() {
  render($('.top'), [
    h('a', { class: 'brand', href: '#/activity' }, bird, 'godwit'),
    h('nav', { 'aria-label': 'Sections' }, Object.keys(entries).filter(mayEnter).map(entryLink)),
    healthBadge(),
    accountMenu(),
    mayCreate() && h('button', { key: 'new', id: 'new', class: 'primary', onclick: showNew }, icon('plus', 's'), 'New'),
  ]);
}

function signOut() {
  token.clear();
  location.assign(namespaceAddress(''));
}

// All calls that wait for a token share one dialog.
let signingIn;
onSignIn((problem) => {
  signingIn ??= ask({
    title: 'Sign in', text: 'This server requires an API token.', problem, action: 'Sign in', required: true,
    fields: [
      { name: 'token', label: 'API token', type: 'password', required: true, autocomplete: 'current-password' },
      { name: 'remember', label: 'Remember on this device', type: 'checkbox' },
    ],
  }).then((values) => {
    token.set(values.token.trim(), values.remember);
    if (!caller) {
      signingIn = undefined;
      return drawHeader();
    }
    // The new token may have another role or namespace, so the waiting calls must never be repeated.
    location.reload();
    return new Promise(() => {});
  });
  return signingIn;
});

// Speeds and ages change even if the server sends nothing.
setInterval(() => { if (!document.hidden) page.changed(); }, 1000);

// A page that the browser restores from its history may have missed a sign-out.
window.addEventListener('pageshow', (event) => { if (event.persisted) location.reload(); });

document.addEventListener('visibilitychange', () => {
  stopWhenHidden();
  if (!document.hidden) page.start();
});
window.addEventListener('hashchange', open);
document.addEventListener('keydown', handleKey);
$('.skip').onclick = (event) => {
  event.preventDefault();
  $('main').focus();
};
useTheme(localStorage.getItem(themeKey) ?? '');
open();

// The frame of the page: routing, header, footer and sign-in.

import { onSignIn, token } from './lib/api.js';
import { ask } from './lib/dialog.js';
import { $, h, render } from './lib/dom.js';
import { decoded } from './lib/format.js';
import { Page } from './lib/page.js';
import { caller, identify, may, namespaceAddress } from './lib/session.js';

// The sections, by the first part of the address. list is the module of #/SECTION and detail that
// of #/SECTION/ID; a module is loaded when it is first shown. The header links to a section if
// the caller may call its method.
const sections = {
  transfers: { label: 'Transfers', list: './transfers/list.js', detail: './transfers/detail.js', method: 'TransferService/ListTransfers' },
  files: { label: 'Files', list: './files/browse.js', detail: './files/start.js', method: 'PlaceService/ListEntries' },
  copies: { label: 'Copies', list: './syncs/list.js', detail: './syncs/detail.js', method: 'SyncService/ListSyncs' },
  syncs: { label: 'Syncs', list: './syncs/list.js', detail: './syncs/detail.js', method: 'SyncService/ListSyncs' },
  remotes: { label: 'Remotes', list: './remotes/list.js', method: 'RemoteService/ListRemotes' },
  warm: { label: 'Warm sets', list: './warm/list.js', detail: './warm/detail.js', method: 'WarmService/ListWarmSets' },
  sets: { label: 'Groups', list: './groups/list.js', method: 'GroupService/ListGroups' },
  links: { label: 'Links', list: './cluster/links.js', method: 'ClusterService/ListLinks' },
  hosts: { label: 'Hosts', list: './cluster/hosts.js', method: 'ClusterService/ListHosts' },
  nodes: { label: 'Nodes', list: './cluster/nodes.js', method: 'ClusterService/ListNodes' },
  add: { label: 'Add', list: './transfers/add.js', method: 'TransferService/CreateTransfer' },
};
const themes = [['', 'Auto'], ['light', 'Light'], ['dark', 'Dark']];
const themeKey = 'godwit-theme';
const hiddenTimeout = 10_000; // ms until a hidden page stops its requests

let route;
let page;

function parseRoute(hash) {
  const [path, query] = hash.split('?');
  const [first, id] = path.replace(/^#?\/?/, '').split('/').map(decoded);
  const section = Object.hasOwn(sections, first) ? first : 'transfers';
  const { list, detail } = sections[section];
  return { section, id, module: (id && section === first && detail) || list, params: new URLSearchParams(query) };
}

// open shows the screen that the address names. If only parameters have changed, the old content
// stays until the new content is loaded, so that the user can keep typing.
function open() {
  const previous = route;
  page?.close();
  route = parseRoute(location.hash);
  page = new Page(route, prepare);
  drawHeader();
  if (previous?.module !== route.module || previous.id !== route.id) {
    render($('main'), [h('p', {}, 'Loading …')]);
    if (previous) $('main').focus();
    window.scrollTo(0, 0);
  }
  page.start();
}

// prepare identifies the user. An address without a section leads to the first one that the user's
// role allows.
async function prepare(signal) {
  await identify(signal);
  drawHeader();
  const first = Object.keys(sections).find((name) => may(sections[name].method));
  if (!location.hash && first && first !== route.section) location.replace(`#/${first}`);
}

function identity() {
  const { name, role, namespace, namespaces } = caller;
  const select = (event) => location.assign(namespaceAddress(event.target.value, route.section));
  return h('div', { key: 'identity', class: 'identity' },
    h('small', {}, 'Namespace'),
    namespaces.length > 1
      ? h('select', { name: 'namespace', 'aria-label': 'Namespace', onchange: select },
        namespaces.map((value) => h('option', { value, selected: value === namespace }, value)))
      : h('b', {}, namespace),
    h('small', {}, 'Role'),
    h('span', { title: `The role of ${name}` }, role));
}

function drawHeader() {
  render($('header'), [
    h('a', { class: 'brand', href: '#/transfers' }, 'godwit'),
    h('nav', { 'aria-label': 'Sections' }, Object.entries(sections).map(([name, { label, method }]) => may(method)
      && h('a', { key: name, href: `#/${name}`, 'aria-current': name === route.section ? 'page' : null }, label))),
    caller && identity(),
    token.get() && h('button', { onclick: signOut }, 'Sign out'),
  ]);
}

function drawFooter() {
  const theme = localStorage.getItem(themeKey) ?? '';
  document.documentElement.dataset.theme = theme;
  const onchange = (event) => {
    localStorage.setItem(themeKey, event.target.value);
    drawFooter();
  };
  render($('footer'), [h('label', {}, 'Theme ', h('select', { onchange }, themes.map(([value, text]) => h('option', { value, selected: value === theme }, text))))]);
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

let hiddenTimer;
document.addEventListener('visibilitychange', () => {
  clearTimeout(hiddenTimer);
  if (document.hidden) hiddenTimer = setTimeout(() => page.stop(), hiddenTimeout);
  else page.start();
});
window.addEventListener('hashchange', open);
$('.skip').onclick = (event) => {
  event.preventDefault();
  $('main').focus();
};
drawFooter();
open();

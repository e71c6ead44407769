// The cluster: its nodes, the hosts in use, and the network links. A role sees only the parts that it may read.
// The parameter section of the address names the part to scroll to.

import { call } from '../lib/api.js';
import { $, h } from '../lib/dom.js';
import { allNodes } from '../lib/nodes.js';
import { may } from '../lib/session.js';
import { hostsPanel } from './hosts.js';
import { linksPanel } from './links.js';
import { loadTakeovers, nodesSummary, nodesView } from './nodes.js';

const pollInterval = 1500; // ms
const methods = { nodes: 'ClusterService/ListNodes', hosts: 'ClusterService/ListHosts', links: 'ClusterService/ListLinks' };

export const title = () => 'Cluster';

export async function run(page) {
  const load = async ([part, method]) => {
    if (!may(method)) return;
    const response = await call(method, {}, page.signal);
    page[part] = part === 'nodes' ? allNodes(response) : response[part];
  };
  await Promise.all(Object.entries(methods).map(load));
  await loadTakeovers(page);
  page.ready();
  const section = page.params.get('section');
  if (!page.scrolled && Object.hasOwn(methods, section)) $(`main .${section}`)?.scrollIntoView({ block: 'nearest' });
  page.scrolled = true;
  await page.sleep(pollInterval);
}

export const view = (page) => [
  h('div', { class: 'row headline' }, h('h1', {}, 'Cluster'), page.nodes && h('p', { class: 'soft' }, nodesSummary(page.nodes))),
  page.nodes && nodesView(page),
  page.hosts && hostsPanel(page.hosts),
  page.links && linksPanel(page),
];

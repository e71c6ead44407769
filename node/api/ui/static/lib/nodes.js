// The nodes of the cluster, including the dead ones, and the badge with their health.

import { Failure, call } from './api.js';
import { h } from './dom.js';
import { count } from './format.js';
import { icon } from './icons.js';
import { may } from './session.js';

const method = 'ClusterService/ListNodes';

export let nodes = []; // empty for a caller who may not list them
let outdated = false; // the last attempt to list them failed

export const allNodes = (response) => [...response.nodes, ...response.deadNodes];

export async function loadNodes() {
  try {
    if (may(method)) nodes = allNodes(await call(method));
    outdated = false;
  } catch (error) {
    if (!(error instanceof Failure)) throw error; // the screen reports a lost server
    outdated = true;
  }
}

// A single node has a badge only while it cannot work.
export function healthBadge() {
  const isHeldBack = (node) => node.cordoned || node.state === 'DRAINING';
  const usable = nodes.filter((node) => node.state === 'ALIVE' && !node.impairment && !isHeldBack(node)).length;
  const well = usable === nodes.length && !outdated;
  if (well && nodes.length <= 1) return null;
  const all = count(nodes.length, 'node');
  const shortage = nodes.length === 1 ? 'Not ready' : `${usable} of ${all}`;
  const trouble = usable === 0 && nodes.some(isHeldBack) ? 'No job can start' : shortage;
  const text = outdated ? 'No status' : well ? all : trouble;
  return h('a', { key: 'health', class: well ? 'tag ok' : 'tag warn', href: '#/cluster' }, icon(well ? 'ok' : 'warn', 's'), text);
}

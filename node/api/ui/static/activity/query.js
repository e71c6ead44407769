// The parameters of Activity's address, and the lists of transfers that they call for. Besides kind, section
// and skip, the address may have the parameters of GET /v1/transfers.

import { address } from '../lib/widgets.js';

export const pageSize = 100;
const overviewSize = 20;

// The sections are those of "godwit status". rows is how many each shows in the overview, and filter selects
// the transfers that it may have.
export const sections = {
  attention: { title: 'Needs attention', tab: 'Attention', rows: 10, filter: { status: 'FAILED,PAUSED,IDLE', unacknowledged: true } },
  running: { title: 'Running', tab: 'Running', rows: overviewSize, filter: { status: 'RUNNING,QUEUED', orderBy: 'create_time' } },
  scheduled: { title: 'Scheduled', tab: 'Scheduled', rows: 10, filter: { status: 'PAUSED,IDLE' } },
  ended: { title: 'Recently finished', tab: 'Finished', rows: overviewSize, filter: { status: 'COMPLETED,CANCELED,FAILED', orderBy: 'finish_time desc' } },
};

export const kinds = {
  transfers: 'Transfers',
  copies: 'Copies and moves',
  syncs: 'Syncs',
  once: 'One-off syncs',
  groups: 'Groups',
  warm: 'Warm sets',
};

// Bookmarks of the former lists of syncs and copies have the parameter show.
const shown = { active: { section: 'running' }, attention: { section: 'attention' }, once: { kind: 'once' } };

// parseQuery reads the parameters. A parameter that only transfers have selects that kind.
export function parseQuery(params) {
  const given = Object.fromEntries(params);
  const { kind, section, skip, show, search = '', orderBy = '', pageToken = '', ...filter } = { ...given, ...shown[given.show] };
  const query = { search, orderBy, pageToken, filter, skip: Number(skip) || 0 };
  query.section = Object.hasOwn(sections, section) ? section : '';
  query.kind = Object.hasOwn(kinds, kind) ? kind : '';
  if (Object.keys(filter).length > 0) query.kind = 'transfers';
  query.paged = query.kind === 'transfers' || query.section !== '';
  // A search and the list of transfers show each file, also of a sync or a group.
  query.flat = query.kind === 'transfers' || search !== '';
  return query;
}

// changed returns the address of the first page with changed parameters.
export function changed({ kind, section, search, orderBy, filter }, changes) {
  return address('activity', null, { kind, section, search, orderBy, ...filter, ...changes });
}

// anyStatus is the change that removes the filters by status.
export const anyStatus = { status: '', needsAttention: '', attentionCode: '' };

// listsOf returns the requests for transfers by name. Their number and size never depend on the amount of
// work. The first one has the running transfers.
export function listsOf(query) {
  const { kind, section, search, orderBy, pageToken, filter, skip, paged, flat } = query;
  const request = (own) => ({ pageSize: overviewSize, ...own, search, orderBy: orderBy || own.orderBy || 'create_time desc' });
  const topLevel = !flat;
  // The figure on top counts these, whatever the address selects.
  const held = { status: 'PAUSED,IDLE', topLevel: true, pageSize, orderBy: 'create_time desc' };
  const active = request({ status: 'RUNNING', pageSize });
  const onlyOtherWork = (kind && kind !== 'transfers') || (skip > 0 && !pageToken);
  if (onlyOtherWork) return { active, held };
  if (paged) {
    const own = { ...sections[section]?.filter, topLevel: topLevel && section !== 'attention', ...filter, pageSize, pageToken };
    const page = request(own);
    // The filter of this section lacks completed transfers, so those with a warning join its first page.
    const withWarning = section === 'attention' && !pageToken && !filter.status && request({ ...filter, needsAttention: true, status: 'COMPLETED', pageSize });
    if (withWarning) return { page, withWarning, held };
    return section === 'running' && topLevel ? { active, page, held } : { page, held };
  }
  return {
    active,
    running: request({ status: 'RUNNING', topLevel }),
    queued: request({ status: 'QUEUED', topLevel, orderBy: 'create_time' }),
    errors: request({ needsAttention: true }),
    ended: request({ ...sections.ended.filter, topLevel }),
    ...((search || orderBy) && { waiting: request({ status: held.status, topLevel }) }),
    held,
  };
}

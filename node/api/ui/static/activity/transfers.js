// A transfer as a row of Activity.

import { needsLogin } from '../lib/advice.js';
import { h } from '../lib/dom.js';
import { bytes, capitalized, duration, secondsBetween } from '../lib/format.js';
import { polledRate } from '../lib/rate.js';
import { may } from '../lib/session.js';
import { address } from '../lib/widgets.js';
import { isCopyName } from '../syncs/title.js';
import { buttons } from '../transfers/actions.js';
import { amount, destination, done, ended, hidesProblem, isUploading, isVerified, name, percent, statusOf, timeLeft, total, why } from '../transfers/describe.js';
import { downloadButton } from '../transfers/download.js';
import { editButton, mayCorrectURL, needsEdit } from '../transfers/edit.js';
import { end, isSetAside, meter, remark, remedy, route, share } from './cells.js';

// A retry would only repeat these failures, or could make a server execute a request twice.
const notForRetry = ['checksum.mismatch', 'dest.exists', 'source.not_found', 'source.web_page', 'upload.maybe_duplicate'];

function sectionOf(t) {
  if (t.attention) return 'attention';
  if (ended(t)) return 'ended';
  if (isUploading(t)) return 'running';
  return t.status === 'IDLE' || t.status === 'PAUSED' ? 'scheduled' : 'running';
}

export function transferRow(page, t) {
  const section = sectionOf(t);
  return {
    key: `transfers/${t.id}`,
    transfer: t,
    section,
    name: name(t),
    href: address('transfers', t.id),
    note: partOf(t),
    kind: capitalized(t.kind),
    tone: toneOf(t, section),
    status: statusOf(t)[1],
    route: route(sourceOf(t), end({ ...t.destination, url: destination(t) })),
    state: stateOf(t, section),
    rate: polledRate(t),
    left: timeLeft(t, polledRate(t)),
    node: t.owner?.node,
    formerNode: t.attemptHistory.findLast(({ node }) => node && node !== t.owner?.node)?.node,
    created: t.createTime,
    time: section === 'scheduled' ? t.retryTime : t.finishTime ?? t.updateTime ?? t.createTime,
    size: total(t),
    actions: actionsOf(page, t, section),
  };
}

function toneOf(t, section) {
  if (hidesProblem(t)) return 'attention';
  return section === 'scheduled' ? 'scheduled' : statusOf(t)[0];
}

function sourceOf(t) {
  if (t.upload?.form) return h('span', {}, 'a form');
  return t.upload?.spooled || !t.source ? h('span', {}, 'a stream') : end(t.source);
}

// partOf links to the work to which a transfer belongs.
function partOf(t) {
  const set = t.completionGroup && h('a', { href: address('sets', t.completionGroup) }, t.completionGroup);
  const queue = t.group && h('a', { href: address('activity', null, { group: t.group }), title: `All transfers of ${t.group}` }, t.group);
  const sync = t.sync && (isCopyName(t.sync)
    ? h('a', { href: address('copies', t.sync) }, 'a copy or move')
    : h('a', { href: address('syncs', t.sync) }, t.sync));
  return [sync, set, queue].filter(Boolean).map((link) => [' in ', link]);
}

function stateOf(t, section) {
  const status = section === 'scheduled' && t.status === 'IDLE' ? 'Waiting' : statusOf(t)[1];
  if (t.status === 'COMPLETED') {
    const seconds = secondsBetween(t.createTime, t.finishTime);
    return remark(isVerified(t) ? 'Completed and verified' : status, why(t) || (seconds < 1 ? amount(t) : `${amount(t)} in ${duration(seconds)}`));
  }
  if (section !== 'running') return remark(status, why(t), !ended(t) && done(t) > 0 && amount(t));
  if (total(t) === undefined) return remark(status, amount(t), why(t));
  if (t.status === 'QUEUED' || t.waitReason) return meter(name(t), percent(t), remark(status, why(t)), 'soft');
  return meter(name(t), percent(t), share(bytes(done(t)), bytes(total(t))));
}

function actionsOf(page, t, section) {
  const offer = (...names) => buttons(page, [t], { names });
  if (section !== 'attention') return [...offer('Pause', 'Resume', 'Retry'), downloadButton(page, t)];
  const open = (text) => may('TransferService/UpdateTransfer') && remedy(text, address('transfers', t.id), `${text} ${name(t)}`);
  if (needsLogin(t.error)) return [open('Log in'), ...offer('Acknowledge')];
  const edit = mayCorrectURL(t) && !isSetAside(t.error) && editButton(page, t);
  if (needsEdit(t)) return [edit, ...offer('Acknowledge')];
  if (t.status === 'COMPLETED' || isSetAside(t.error) || notForRetry.includes(t.error?.code)) return [open('Explain'), edit, ...offer('Acknowledge')];
  return [...offer('Start', 'Resume', 'Retry'), edit, ...offer('Acknowledge')];
}

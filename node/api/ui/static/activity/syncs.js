// Syncs, copies, moves and warm sets as rows of Activity.

import { explain } from '../lib/advice.js';
import { h } from '../lib/dom.js';
import { count, tally } from '../lib/format.js';
import { placeOf } from '../lib/places.js';
import { polledRate } from '../lib/rate.js';
import { scheduleSentence } from '../lib/schedule.js';
import { address } from '../lib/widgets.js';
import { acknowledgeButton, hasSchedule, hiddenProblem, mainButton, percent, result, schedulePaused, selection, statusText, timeLeft, toneOf, why } from '../syncs/describe.js';
import { isCopy, kindOf, syncAddress, titleOf } from '../syncs/title.js';
import { runButton, statusOf } from '../warm/describe.js';
import { end, isSetAside, meter, remark, remedy, route, share } from './cells.js';

const folder = (endpoint) => end({ ...endpoint, url: endpoint.url.replace(/\/?$/, '/') });
const places = (...endpoints) => endpoints.flatMap((endpoint) => [endpoint?.url, placeOf(endpoint)]);

function sectionOf(sync) {
  if (sync.attention) return 'attention';
  if (sync.status === 'RUNNING') return 'running';
  return sync.nextRunTime ? 'scheduled' : 'ended';
}

// A sync whose record cannot be read has no template.
export function syncRow(page, sync) {
  const { template, progress } = sync;
  const section = sectionOf(sync);
  const speed = polledRate(sync);
  return {
    key: `syncs/${sync.name}`,
    kinds: isCopy(sync) ? ['copies'] : ['syncs', sync.oneOff && 'once'],
    texts: [sync.name, ...places(template?.source, template?.destination)],
    section,
    name: titleOf(sync),
    href: syncAddress(sync),
    kind: kindOf(sync),
    tone: rowTone(sync, section),
    status: statusText(sync),
    route: template && route(folder(template.source), folder(template.destination)),
    state: stateOf(sync, section),
    rate: speed,
    left: timeLeft(sync, speed),
    node: sync.node,
    created: sync.createTime,
    time: section === 'scheduled' ? sync.nextRunTime : sync.finishTime ?? sync.runTime ?? sync.createTime,
    size: Number(progress?.bytesTotal),
    actions: [actionOf(page, sync), acknowledgeButton(page, sync)],
  };
}

function rowTone(sync, section) {
  if (section === 'scheduled') return 'scheduled';
  if (hiddenProblem(sync)) return 'attention';
  if (section === 'attention' && sync.status === 'COMPLETED') return sync.paused ? 'paused' : 'attention';
  return toneOf(sync);
}

function stateOf(sync, section) {
  const status = statusText(sync);
  if (sync.status === 'NEEDS_APPROVAL') return remark(`Needs your approval to delete ${count(sync.pendingDeletions, 'file')}`);
  if (hiddenProblem(sync)) return remark(status, explain(sync.attention));
  if (sync.status === 'RUNNING') return progressOf(sync);
  if (section === 'scheduled') return remark(scheduleSentence(sync), lastRun(sync), why(sync), selection(sync));
  if (sync.silent && sync.status === 'COMPLETED') return remark('Silent', schedulePaused(sync) && 'paused', why(sync));
  return remark(status, schedulePaused(sync) && 'paused', why(sync), sync.counts && result(sync), selection(sync));
}

function lastRun(sync) {
  if (sync.status !== 'COMPLETED') return statusText(sync).toLowerCase();
  const { counts } = sync;
  const changes = tally({ new: counts.new, changed: counts.changed, repaired: counts.repaired, deleted: counts.deleted });
  return changes ? `last run: ${changes}` : 'up to date';
}

function progressOf(sync) {
  const { filesDone, filesTotal, listing } = sync.progress;
  const whole = [count(filesTotal, 'file'), listing && 'still listing', why(sync)].filter(Boolean).join('; ');
  return meter(titleOf(sync), percent(sync), h('span', { title: whole }, share(filesDone, whole)));
}

function actionOf(page, sync) {
  if (sync.status === 'NEEDS_APPROVAL') return remedy('Review', syncAddress(sync), `Review the deletions of ${sync.name}`);
  if (isSetAside(sync.error) || hiddenProblem(sync)) return remedy('Explain', syncAddress(sync), `Explain ${sync.name}`);
  return mainButton(page, sync);
}

function warmSection(set, tone) {
  if (tone === 'running') return 'running';
  if (tone === 'failed') return 'attention';
  return set.nextRunTime ? 'scheduled' : 'ended';
}

export function warmRow(page, set) {
  const [tone, status] = statusOf(set);
  const section = warmSection(set, tone);
  const { source, destination } = set.download ?? {};
  const schedule = hasSchedule(set) && scheduleSentence(set);
  return {
    key: `warm/${set.name}`,
    kinds: ['warm'],
    texts: places(source, destination),
    section,
    name: set.name,
    href: address('warm', set.name),
    kind: 'Warm set',
    tone: section === 'scheduled' ? 'scheduled' : tone,
    status,
    route: destination?.url && route(source?.url ? end(source) : h('span', {}, 'a list'), folder(destination)),
    state: section === 'scheduled' ? remark(schedule, tally(set.counts)) : remark(status, set.error && explain(set.error), tally(set.counts), schedule),
    created: set.createTime,
    time: section === 'scheduled' ? set.nextRunTime : set.runTime,
    actions: [!set.running && runButton(page, set)],
  };
}

// The settings of a sync in sentences: when it runs, what a run does, and what follows a run.

import { deliveryStep, notificationSteps, redeliverButton, taskStep } from '../groups/steps.js';
import { card, dateText, steps } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { bytes, callerText, count, duration, listText, relative, speed } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { placeOf } from '../lib/places.js';
import { dayNames, localZone, partsOf, scheduleText, week, zoneOf, zoneText } from '../lib/schedule.js';
import { facts, when } from '../lib/widgets.js';
import { isCopy, titleOf } from './title.js';

const span = (seconds) => duration(parseFloat(seconds));

// weekView marks the days on which a schedule runs. The sentence above it says the same to screen readers.
function weekView({ cron }) {
  const weekdays = cron && partsOf(cron)?.weekdays;
  const dayView = (day) => h('li', { class: weekdays.includes(day) && 'on' }, dayNames[day].slice(0, 3));
  return weekdays && h('ul', { class: 'week', 'aria-hidden': 'true' }, week.map(dayView));
}

// scheduleCard takes a sync or a warm set.
export function scheduleCard(work) {
  const { cron, paused, nextRunTime, expectEvery } = work;
  const clock = cron && zoneOf(cron) !== localZone ? ' your time' : '';
  const next = nextRunTime && [`Next run ${dateText(nextRunTime)}${clock}, `, h('b', {}, relative(nextRunTime))];
  return card('Schedule',
    h('p', { class: 'lead' }, scheduleText(work), cron && h('small', {}, zoneText(zoneOf(cron)))),
    weekView(work),
    h('p', {}, paused ? 'No run starts while the sync is paused.' : next),
    facts([
      ['Last success', when(work.successTime)],
      ['Last arrival', when(work.arrivalTime) ?? (expectEvery && 'none yet')],
      ['Expects a file', expectEvery && `every ${span(expectEvery)}`],
    ]));
}

const differentFiles = {
  FAIL: 'A different file at the destination is kept, and counts as a failure.',
  SKIP: 'A different file at the destination is kept.',
};
const comparisons = {
  CHECKSUM: 'Compares files of equal size by their content.',
  SIZE: 'Treats files of the same size as identical.',
};
const deletions = {
  OWN: 'Deletes its own copies of files that were removed from the source.',
  ALL: 'Deletes all files that the source does not have.',
};

function copyRules(sync) {
  const once = sync.outbox && !sync.removeSource;
  const waits = once && sync.ifExists === 'FAIL';
  const kept = waits ? 'A new version fails until the earlier copy has been collected.' : differentFiles[sync.ifExists];
  const copies = kept ? 'Copies new files.' : 'Copies new and changed files.';
  return [
    sync.onlyDryRuns && 'Only reports what it would do, and changes nothing.',
    once ? 'Delivers each version of a file once, and keeps the source.' : copies,
    sync.outbox && 'A copy that disappears from the destination counts as collected, and is not sent again.',
    kept,
    sync.update && 'A file that is newer at the destination is kept.',
    comparisons[sync.compare],
    sync.emptyDirs && 'Creates empty folders too.',
    sync.emptyDirs === false && 'Leaves empty folders out.',
  ];
}

function filterRules({ filter, stableFor, doneFile }) {
  const { include, exclude, fileCount, minSize, maxSize, minAge, maxAge } = filter;
  const omitted = [
    ...exclude,
    Number(minSize) > 0 && `files smaller than ${bytes(minSize)}`,
    Number(maxSize) > 0 && `files larger than ${bytes(maxSize)}`,
    minAge && `files changed in the last ${span(minAge)}`,
    maxAge && `files older than ${span(maxAge)}`,
  ].filter(Boolean);
  return [
    fileCount > 0 && `Includes only ${count(fileCount, 'selected item')}.`,
    include.length > 0 && !include.includes('**') && `Includes only ${listText(include)}.`,
    omitted.length > 0 && `Leaves out ${listText(omitted)}.`,
    parseFloat(stableFor) > 0 && `Waits until a file has not changed for ${span(stableFor)}.`,
    doneFile && `Waits for the marker ${doneFile}.`,
  ];
}

function removalRules(sync) {
  const archive = sync.archiveDir && placeOf({ url: sync.archiveDir, remote: sync.template.source.remote });
  return [
    archive ? `Moves each source to ${archive} after its copy.` : sync.removeSource && 'Removes each source after its copy.',
    deletions[sync.delete],
    sync.deleteExcluded && 'Also deletes excluded files.',
    sync.ignoreErrors && 'Deletes even if files have failed.',
  ];
}

function approvalRule({ delete: mode, maxDelete }) {
  if (!deletions[mode]) return false;
  if (maxDelete === 'off') return 'Never asks before it deletes.';
  const limit = /^\d+$/.test(maxDelete) ? count(Number(maxDelete), 'file') : maxDelete || 'both 10% and 100 files';
  return `Asks first if it would delete more than ${limit}.`;
}

function backupRule({ backupDir, backupSuffix, template }) {
  const folder = backupDir && ` in ${placeOf({ url: backupDir, remote: template.destination.remote })}`;
  const suffix = backupSuffix && ` with the suffix ${backupSuffix}`;
  return (folder || suffix) && `Keeps the old version of each replaced or deleted file${folder}${suffix}.`;
}

function rateRule({ limitRate, limitRateSchedule }) {
  if (limitRateSchedule) return `Limits its speed by the time of day: ${limitRateSchedule}.`;
  return Number(limitRate) > 0 && `Transfers at most ${speed(limitRate)}.`;
}

export function rulesCard(sync) {
  const rule = (shape, ...sentences) => {
    const text = sentences.filter(Boolean).join(' ');
    return text && h('li', { class: 'marked' }, icon(shape, 'soft'), h('span', {}, text));
  };
  const rules = h('ul', { class: 'rules' },
    rule('copy', ...copyRules(sync)),
    rule('filter', ...filterRules(sync)),
    rule('trash', ...removalRules(sync)),
    rule('shield', approvalRule(sync)),
    rule('folder', backupRule(sync)),
    rule('pulse', rateRule(sync.template)));
  return card(isCopy(sync) ? 'What it does' : 'What each run does', rules, facts([
    ['Configured by', callerText(sync.configuredBy, sync.configuredByUser)],
    ['Approved by', callerText(sync.approvedBy, sync.approvedByUser)],
    ['ID', titleOf(sync) !== sync.name && h('code', {}, sync.name)],
  ]));
}

export function afterCard(page) {
  const { sync, task } = page;
  const content = sync.removeSource || sync.outbox ? 'with the files that have arrived' : 'with the result of the run';
  const condition = sync.expectEvery ? `${content}, and once when files stop arriving` : content;
  const following = [taskStep(sync, condition), deliveryStep(task), ...notificationSteps(sync.notifications, { id: sync.name })];
  const redeliver = task?.status === 'DEAD_LETTER' && redeliverButton(page, titleOf(sync));
  return following.some(Boolean) && card('After each run', steps(following), h('p', {}, redeliver));
}

// The dialog that changes a sync. It sends only what has changed, so settings without a field stay.

import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { capitalized } from '../lib/format.js';
import { scheduleText } from '../lib/schedule.js';
import { may } from '../lib/session.js';
import { attemptButton } from '../lib/widgets.js';
import { formatRate, lines, parseRate, rateFieldOf } from '../transfers/options.js';
import { active, finishedOnce, hasSchedule, mayDestroy } from './describe.js';
import { deletesField, filterFields, ifExistsField, scheduleFields, scheduleOf, scheduleValues, schedules } from './options.js';
import { isCopy, titleOf } from './title.js';

const update = 'SyncService/UpdateSync';

// The paths of the settings that each field changes.
const paths = {
  ...Object.fromEntries(Object.keys(scheduleValues({})).map((name) => [name, ['every', 'cron']])),
  ifExists: ['ifExists'], deletes: ['delete'],
  include: ['filter.include'], exclude: ['filter.exclude'], limitRate: ['template.limitRate'],
};
const decidesOnFiles = ['ifExists', 'deletes', 'include', 'exclude'];

const scheduleField = { name: 'schedule', label: 'Schedule', options: [['', 'On request'], ...schedules] };
const pauseField = {
  name: 'pause', type: 'checkbox', checked: true, label: 'Pause, so that I can review a dry run first',
  hint: 'Otherwise the next run, which may start at once, replaces, deletes or removes files without one.',
};

export function editButton(page, sync) {
  if (!may(update) || finishedOnce(sync)) return null;
  return attemptButton(page, 'Edit', titleOf(sync), (label) => edit(page, sync.name, label));
}

async function edit(page, name, title) {
  const sync = await call('SyncService/GetSync', { name });
  const before = valuesOf(sync);
  const saved = await ask({
    title, action: 'Save', text: active(sync) && 'Changing which files are copied, replaced or deleted cancels the current run.',
    fields: (entered) => fieldsFor(sync, { ...before, ...entered }).filter(Boolean).map((props) => ({ value: before[props.name], ...props })),
    submit: (entered) => save(sync, { ...before, ...entered }),
  });
  if (saved) page.say(saved.pause ? 'Saved and paused. Choose Dry run, and then Resume.' : 'Saved.');
}

const valuesOf = (sync) => ({
  ...scheduleValues(sync),
  ifExists: sync.ifExists,
  deletes: ['OWN', 'ALL'].includes(sync.delete) ? sync.delete : '',
  include: sync.filter.include.join('\n'),
  exclude: sync.filter.exclude.join('\n'),
  limitRate: formatRate(sync.template.limitRate),
});

const changedFields = (sync, values) => Object.entries(valuesOf(sync)).filter(([name, value]) => values[name] !== value).map(([name]) => name);

// offering adds the current value to a menu that lacks it.
function offering(menu, value, text) {
  return !value || menu.options.some(([known]) => known === value) ? menu : { ...menu, options: [...menu.options, [value, capitalized(text)]] };
}

function fieldsFor(sync, values) {
  const common = [offering(ifExistsField, sync.ifExists, sync.ifExists), rateFieldOf(sync.template), needsReview(sync, values) && pauseField];
  if (isCopy(sync)) return common;
  return [
    offering(scheduleField, sync.every, scheduleText(sync)),
    ...scheduleFields(values.schedule, scheduleValues(sync).zone),
    ...filterFields,
    !sync.removeSource && deletesField,
    ...common,
  ];
}

// needsReview reports whether a run that nobody requests could destroy other files after the change than before.
function needsReview(sync, values) {
  const unattended = !sync.paused && (values.schedule !== '' || active(sync));
  const newlyScheduled = values.schedule !== '' && !hasSchedule(sync);
  const otherFiles = changedFields(sync, values).some((name) => decidesOnFiles.includes(name));
  return unattended && (newlyScheduled || otherFiles) && mayDestroy({ ...sync, ifExists: values.ifExists, delete: values.deletes });
}

const messageOf = (sync, values) => ({
  name: sync.name,
  ...scheduleOf(values),
  ifExists: values.ifExists,
  delete: values.deletes || undefined,
  filter: { include: lines(values.include), exclude: lines(values.exclude) },
  template: { limitRate: parseRate(values.limitRate) },
});

async function save(sync, values) {
  const { name } = sync;
  const mask = new Set(changedFields(sync, values).flatMap((field) => paths[field]));
  if (mask.size === 0) return;
  if (values.pause) await call('SyncService/PauseSync', { name });
  try {
    await call(update, { sync: messageOf(sync, values), updateMask: [...mask].join() });
  } catch (error) {
    // After a transient failure the change may have been stored, and resuming a run would start another one.
    if (values.pause && (error.transient || active(sync))) error.message += ' The sync is paused.';
    else if (values.pause) await call('SyncService/ResumeSync', { name });
    throw error;
  }
}

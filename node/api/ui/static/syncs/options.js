// Form fields for the settings of a sync, and their conversion for the API.

import { cronOf, dayNames, inZone, localZone, partsOf, week, workdays, zoneOf, zoneText } from '../lib/schedule.js';

export const ifExistsField = {
  name: 'ifExists', label: 'If a different file exists',
  options: [['FAIL', 'Keep it, and report a failure'], ['SKIP', 'Keep it'], ['OVERWRITE', 'Replace it']],
};
export const deletesField = {
  name: 'deletes', label: 'Files that only the destination has',
  options: [['', 'Keep them'], ['OWN', 'Delete those removed from the source'], ['ALL', 'Delete all of them, for an exact mirror']],
};

const patterns = { rows: 2, spellcheck: 'false', autocapitalize: 'off' };
export const filterFields = [
  { name: 'include', label: 'Only these files', hint: 'One pattern per line, such as *.csv; empty for all files', ...patterns },
  { name: 'exclude', label: 'Except these files', ...patterns },
];

// The value of a schedule is an interval, or says which fields make up a cron expression.
export const schedules = [
  ['daily', 'Every day or night'],
  ['weekdays', 'Every weekday'],
  ['weekly', 'Every week'],
  ['monthly', 'Every month'],
  ['900s', 'Every 15 minutes'],
  ['3600s', 'Every hour'],
  ['86400s', 'Every 24 hours'],
  ['cron', 'Cron expression'],
];

const timeField = { name: 'time', label: 'Time', type: 'time', required: true };
const calendarFields = {
  daily: [timeField],
  weekdays: [timeField],
  weekly: [{ name: 'weekday', label: 'Day of the week', options: week.map((day) => [String(day), dayNames[day]]) }, timeField],
  monthly: [{ name: 'day', label: 'Day of the month', type: 'number', min: 1, max: 28, required: true }, timeField], // Every month has these days.
  cron: [{ name: 'cron', label: 'Cron expression', required: true, placeholder: '0 3 * * *', spellcheck: 'false' }],
};

// scheduleFields returns the fields that a schedule needs. storedZone is that of an existing sync.
export function scheduleFields(schedule, storedZone = localZone) {
  if (!calendarFields[schedule]) return [];
  const options = [...new Set([localZone, storedZone, 'UTC'])].map((zone) => [zone, zoneText(zone)]);
  return [...calendarFields[schedule], { name: 'zone', label: 'Time zone', options }];
}

// scheduleOf returns the settings of a sync for the values of those fields.
export function scheduleOf({ schedule, time, weekday, day, cron, zone }) {
  if (!calendarFields[schedule]) return { every: schedule || undefined };
  if (schedule === 'cron') return { cron: inZone(cron.trim(), zone) };
  const days = { weekdays: { weekdays: workdays }, weekly: { weekdays: [Number(weekday)] }, monthly: { dayOfMonth: Number(day) } };
  return { cron: cronOf({ time, zone, ...days[schedule] }) };
}

// scheduleValues is the reverse of scheduleOf. Fields that the schedule does not use get their defaults.
export function scheduleValues({ every = '', cron = '' }) {
  const values = { schedule: every, time: '02:00', weekday: '1', day: '1', cron: '', zone: localZone };
  if (!cron) return values;
  const expression = zoneOf(cron) ? cron.replace(/^\S+\s+/, '') : cron;
  return { ...values, schedule: 'cron', cron: expression, zone: zoneOf(cron) ?? '', ...calendarValues(partsOf(cron)) };
}

// calendarValues returns nothing for a schedule that only an expression can state.
function calendarValues({ times = [], weekdays = [], dayOfMonth } = {}) {
  if (times.length !== 1) return {};
  const [time] = times;
  if (dayOfMonth <= 28) return { schedule: 'monthly', time, day: String(dayOfMonth) };
  if (weekdays.length === week.length) return { schedule: 'daily', time };
  if (weekdays.length === 1) return { schedule: 'weekly', time, weekday: String(weekdays[0]) };
  return weekdays.join() === workdays.join() ? { schedule: 'weekdays', time } : {};
}

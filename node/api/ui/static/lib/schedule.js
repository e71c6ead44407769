// Schedules as sentences, and the parts of such a sentence as a cron expression.

import { duration, listText } from './format.js';

export const { timeZone: localZone } = new Intl.DateTimeFormat().resolvedOptions();

// Weekdays are numbered as in cron and in Date, from Sunday.
export const dayNames = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
export const week = [1, 2, 3, 4, 5, 6, 0];
export const workdays = [1, 2, 3, 4, 5];

const zonePrefix = /^(?:CRON_)?TZ=(\S+)\s+/;
const units = [[86_400, 'day'], [3600, 'hour'], [60, 'minute'], [1, 'second']];

export const zoneOf = (cron) => cron.match(zonePrefix)?.[1];

// inZone gives a time zone to a cron expression that has none.
export const inZone = (cron, zone) => (!zone || zonePrefix.test(cron) ? cron : `CRON_TZ=${zone} ${cron}`);

// zoneText is "Berlin time" for Europe/Berlin. A schedule without a zone follows the clock of the server.
export function zoneText(zone) {
  if (!zone) return 'server time';
  const city = zone.split('/').pop().replaceAll('_', ' ');
  return /^(UTC|GMT)/.test(city) ? zone : `${city} time`;
}

// cronOf returns the expression for a time such as "02:00" on the given weekdays, or on a day of each month.
export function cronOf({ time, weekdays = week, dayOfMonth = '*', zone = localZone }) {
  const [hour, minute] = time.split(':').map(Number);
  const days = weekdays.length === 7 ? '*' : weekdays.toSorted().join(',');
  return inZone(`${minute} ${hour} ${dayOfMonth} * ${days}`, zone);
}

// numbersOf expands a field such as "1-3,5". It returns undefined for any other form.
function numbersOf(field) {
  if (!/^\d\d?(-\d\d?)?(,\d\d?(-\d\d?)?)*$/.test(field)) return undefined;
  return field.split(',').flatMap((range) => {
    const [first, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, i) => first + i);
  });
}

function weekdaysOf(field) {
  if (field === '*') return week;
  const numberOf = (name) => dayNames.findIndex((day) => day.toLowerCase().startsWith(name));
  const numbers = numbersOf(field.toLowerCase().replace(/[a-z]{3}/g, numberOf));
  return numbers?.length > 0 ? week.filter((day) => numbers.some((n) => n % 7 === day)) : undefined;
}

const fieldsOf = (cron) => cron.replace(zonePrefix, '').trim().split(/\s+/);
const pad = (n) => String(n).padStart(2, '0');

// partsOf is the reverse of cronOf, but returns a list of times. It returns undefined for an expression of another form.
export function partsOf(cron) {
  const [minute, hour, day, month, weekday] = fieldsOf(cron);
  if (month !== '*' || !weekday) return undefined;
  const minutes = numbersOf(minute);
  const hours = numbersOf(hour);
  const weekdays = weekdaysOf(weekday);
  if (!minutes || !hours || !weekdays) return undefined;
  const times = hours.flatMap((h) => minutes.map((m) => `${pad(h)}:${pad(m)}`)).sort();
  const zone = zoneOf(cron);
  if (day === '*') return { times, weekdays, zone };
  // With both a day of the month and weekdays, cron runs on either.
  return weekday === '*' && /^\d+$/.test(day) ? { times, dayOfMonth: Number(day), zone } : undefined;
}

function intervalText(seconds) {
  const [size, unit] = units.find(([length]) => seconds % length === 0) ?? [];
  if (!unit) return `Every ${duration(seconds)}`;
  return seconds === size ? `Every ${unit}` : `Every ${seconds / size} ${unit}s`;
}

// stepOf returns the step of a field such as "*/15", if the step stays the same from one hour or day to the next.
function stepOf(field, period) {
  const step = field === '*' ? 1 : Number(field.match(/^\*\/(\d+)$/)?.[1]);
  return period % step === 0 ? step : undefined;
}

// repeatText describes an expression that repeats around the clock.
function repeatText(cron) {
  const [minute, hour, ...days] = fieldsOf(cron);
  if (days.join(' ') !== '* * *') return undefined;
  if (hour === '*' && stepOf(minute, 60)) return intervalText(stepOf(minute, 60) * 60);
  if (!/^\d+$/.test(minute) || !stepOf(hour, 24)) return undefined;
  return `${intervalText(stepOf(hour, 24) * 3600)} at :${pad(minute)}`;
}

function daysText({ times, weekdays, dayOfMonth }) {
  if (dayOfMonth) return `On day ${dayOfMonth} of each month`;
  if (weekdays.length === 7) return times.every((time) => time < '05:00' || time >= '22:00') ? 'Every night' : 'Every day';
  if (weekdays.join() === workdays.join()) return 'Every weekday';
  return `Every ${listText(weekdays.map((day) => dayNames[day]))}`;
}

// scheduleText says when a sync or a warm set runs, such as "Every night at 02:00", without the time zone.
export function scheduleText({ every, cron }) {
  if (every) return intervalText(parseFloat(every));
  if (!cron) return 'On request';
  const parts = partsOf(cron);
  if (parts?.times.length <= 4) return `${daysText(parts)} at ${listText(parts.times)}`;
  return repeatText(cron) ?? `Cron ${fieldsOf(cron).join(' ')}`;
}

// scheduleSentence is scheduleText with the time zone, unless that is the user's or makes no difference.
export function scheduleSentence(work) {
  const { cron } = work;
  const clear = !cron || zoneOf(cron) === localZone || repeatText(cron);
  return clear ? scheduleText(work) : `${scheduleText(work)} (${zoneText(zoneOf(cron))})`;
}

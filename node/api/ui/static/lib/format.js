// Sizes, times and names as text. Numbers of 64 bits arrive from the API as strings.

export const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export function bytes(n) {
  let unit = 0;
  for (n = Number(n); n >= 1024 && unit < byteUnits.length - 1; unit++) n /= 1024;
  return `${unit === 0 ? Math.round(n) : n.toFixed(1)} ${byteUnits[unit]}`;
}

export const speed = (bytesPerSecond) => `${bytes(bytesPerSecond)}/s`;

export function duration(seconds) {
  const s = Math.max(0, Math.round(seconds));
  const [d, hours, m] = [Math.floor(s / 86400), Math.floor(s / 3600) % 24, Math.floor(s / 60) % 60];
  const both = (large, small, unit) => (small > 0 ? `${large} ${small} ${unit}` : large);
  if (d > 0) return both(`${d} d`, hours, 'h');
  if (hours > 0) return both(`${hours} h`, m, 'min');
  if (m >= 10) return `${m} min`;
  return m > 0 ? both(`${m} min`, s % 60, 's') : `${s} s`;
}

export const secondsBetween = (start, end) => (new Date(end) - new Date(start)) / 1000;

// age is the time since a moment, in its largest unit.
export const age = (time) => duration(secondsBetween(time, Date.now())).split(' ', 2).join(' ');

// relative is "3 h ago" or "in 2 h 5 min".
export function relative(time) {
  const ahead = secondsBetween(Date.now(), time);
  return ahead >= 1 ? `in ${duration(ahead)}` : `${age(time)} ago`;
}

// Making a formatter costs more than drawing a row.
const twoDigits = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
const minuteFormat = new Intl.DateTimeFormat([], twoDigits);
const secondFormat = new Intl.DateTimeFormat([], { ...twoDigits, second: '2-digit' });
const dayFormat = new Intl.DateTimeFormat([], { day: 'numeric', month: 'short' });
const dateFormat = new Intl.DateTimeFormat();

export const clockText = (time) => minuteFormat.format(new Date(time));
export const secondText = (time) => secondFormat.format(new Date(time));
export const dayText = (time) => dayFormat.format(new Date(time));
const dateText = (time) => dateFormat.format(new Date(time)).replaceAll('\u200f', ''); // render would escape the mark in Arabic dates
export const isToday = (time) => new Date(time).toDateString() === new Date().toDateString();

// moment is a time of day, with the date unless that is today.
export const moment = (time) => (isToday(time) ? secondText(time) : `${dateText(time)} ${secondText(time)}`);

// localTimes converts the times in a message of the server. A time that is part of a file name stays.
export const localTimes = (message) => message
  .replace(/(?<=\b(?:at|until|since) )\d{4}-\d\d-\d\dT[\d:]{8}(?:Z|[+-]\d\d:\d\d)(?![\w/-]|\.\w)/g, (time) => moment(time));

export const sum = (items, valueOf) => items.reduce((total, item) => total + Number(valueOf(item) ?? 0), 0);

export const count = (n, noun) => `${n.toLocaleString()} ${noun}${n === 1 ? '' : 's'}`;

const listFormat = new Intl.ListFormat('en-GB');
export const listText = (items) => listFormat.format(items);

const countNames = { adopted: 'already there', extra: 'only at the destination' };

// countName puts the name of a count of the API into plain words.
export const countName = (name) => countNames[name] ?? lower(name.replace(/[A-Z]/g, ' $&'));

// tally is "3 new, 1 failed" for { new: 3, changed: 0, failed: 1 }. It omits the parts of the skipped count.
export const tally = (counts) => Object.entries(counts)
  .filter(([name, n]) => n > 0 && !/^skipped./.test(name))
  .map(([name, n]) => `${n.toLocaleString()} ${countName(name)}`).join(', ');

// lower and capitalized make an enum value readable, including values of later versions.
export const lower = (value) => String(value ?? '').toLowerCase().replaceAll('_', ' ');
export const capitalized = (value) => lower(value).replace(/^./, (first) => first.toUpperCase());

// callerText returns the name of a caller, preceded by the user name if there is one.
export const callerText = (name, user) => (user ? `${user} (${name})` : name);

// decoded removes percent-encoding, unless it is malformed.
export function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export const isBucketURL = (url) => /^(s3|az|gs):\/\//i.test(url);

const lastName = (path) => path.replace(/\/+$/, '').split('/').pop();

// The key of an object is literal, and the URL of a local file has no query or fragment.
export const fileName = (url) => (isBucketURL(url) ? lastName(url) : decoded(lastName(url.startsWith('file:') ? url : url.split(/[?#]/)[0])));

export const labelTexts = (labels) => Object.entries(labels).map(([key, value]) => `${key}=${value}`);

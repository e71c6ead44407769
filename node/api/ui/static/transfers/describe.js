// The name, status and progress of a transfer, as the screens show them.

import { explain } from '../lib/advice.js';
import { dateText } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { bytes, capitalized, duration, fileName, localTimes, lower, secondsBetween } from '../lib/format.js';
import { badge } from '../lib/widgets.js';

export const ended = (t) => ['COMPLETED', 'FAILED', 'CANCELED'].includes(t.status);

// The node decides what needs attention. hasProblem omits what a user holds back, as the node's summary does.
export const hasProblem = (work) => Boolean(work.attention) && !work.attention.code.startsWith('work.');
export const hasWarning = (work) => work.status === 'COMPLETED' && hasProblem(work);
export const awaitsRepair = (t) => t.status === 'PAUSED' && hasProblem(t);

// hidesProblem reports whether the status of a transfer does not tell that something is wrong.
export const hidesProblem = (t) => hasWarning(t) || awaitsRepair(t);

// isVerified reports that the content was compared with an expected checksum. The API does not tell an expected SHA-256
// from one that was only computed on request, so a transfer with such a request does not count.
export function isVerified({ status, skipped, checksums, digest, upload }) {
  const { sha256, sha512, sha384, sha1, md5 } = checksums ?? {};
  const expected = sha512 || sha384 || sha1 || md5 || (sha256 && !digest && !upload?.digestHeaders);
  return status === 'COMPLETED' && !skipped && Boolean(expected);
}

export const statusText = (status) => (status === 'IDLE' ? 'Not started' : capitalized(status));

// uploads has the bytes that this tab has sent, by the ID of the transfer. The server reports no progress until it has all.
export const uploads = new Map();
export const isUploading = (t) => t.status === 'IDLE' && uploads.has(t.id);

// A paused transfer with a wait reason continues by itself.
const isWaiting = (t) => t.status === 'PAUSED' && Boolean(t.waitReason) && !t.pauseReasons.includes('APPLICATION');
const awaitsStart = (t) => Date.parse(t.startTime) === Date.parse(t.retryTime);
export const isScheduled = (t) => isWaiting(t) && awaitsStart(t);

// statusOf returns the tone and the status of a transfer.
export function statusOf(t) {
  if (isUploading(t)) return ['running', 'Uploading'];
  if (isWaiting(t)) return ['scheduled', isScheduled(t) ? 'Scheduled' : 'Waiting'];
  return [lower(t.status), statusText(t.status)];
}

export const statusBadge = (t) => (hidesProblem(t) ? badge('attention', 'Needs attention') : badge(...statusOf(t)));

// waitText is the wait reason in local time. The server ends it with retryTime, in the time zone of the node.
export function waitText(t) {
  if (awaitsStart(t)) return `starts ${dateText(t.startTime)}`;
  return localTimes(t.waitReason).replace(/(?<=until )(\w+ \d+ \w+ )?\d\d:\d\d \S+$/, (time) => (t.retryTime ? dateText(t.retryTime) : time));
}

// serverOf returns the end whose URL and headers can be changed.
export const serverOf = (t) => (t.direction === 'UPLOAD' ? t.destination : t.source);

export const explainError = (t) => explain(t.error, {
  'dest.exists': 'Add the transfer again with another name, or allow overwriting.',
  'login.refused': t.source?.remote || t.destination?.remote ? undefined : 'The server needs a valid user and password.',
});

// why says in a few words why a transfer does not run.
export function why(t) {
  if (t.waitReason) return waitText(t); // includes the time at which the transfer resumes
  const reasons = t.status === 'PAUSED' ? t.pauseReasons.filter((r) => r !== 'APPLICATION' && r !== 'RECOVERABLE_ERROR').map(lower) : [];
  if (t.error && t.status !== 'COMPLETED') reasons.push(explainError(t));
  if (hasWarning(t)) reasons.push(explain(t.attention));
  if (t.cancelReason) reasons.push(t.cancelReason);
  if (t.skipped) reasons.push('skipped: the destination exists');
  const wait = t.retryTime && !ended(t) ? secondsBetween(Date.now(), t.retryTime) : 0;
  if (wait >= 1) reasons.push(`${t.status === 'PAUSED' ? 'resumes' : 'retries'} in ${duration(wait)}`);
  return reasons.join('; ');
}

// name is the file name of a download's destination or of an upload's source.
export function name(t) {
  const end = t.direction === 'UPLOAD' && t.source && !t.upload?.spooled ? t.source : t.destination;
  return fileName(end?.url ?? '') || t.id;
}

export const destination = (t) => t.destinationFile ?? t.destination?.url;

// sending reports whether a transfer is running and its destination is a server.
export const sending = (t) => t.status === 'RUNNING' && (t.direction === 'UPLOAD' || !destination(t)?.startsWith('file:'));

// bytesDone can stay 0 until a whole part is stored, so a running transfer also counts its bytes in flight.
const inFlight = (t) => (t.status === 'RUNNING' ? Number(t.progress?.bytesInFlight ?? 0) : 0);

// done and total are in bytes. total is undefined while the size is unknown.
export function done(t) {
  return isUploading(t) ? uploads.get(t.id) : Math.max(t.reached ?? Number(t.progress?.bytesDone ?? 0), inFlight(t));
}

export function total(t) {
  const size = isUploading(t) ? t.expectedSize : t.progress?.bytesTotal;
  return size == null ? undefined : Number(size);
}

export const percent = (t) => (total(t) === 0 ? 100 : Math.min(100, Math.floor((done(t) / total(t)) * 100)));

export function amount(t) {
  if (total(t) === undefined) return done(t) > 0 ? bytes(done(t)) : '';
  return t.status === 'COMPLETED' ? bytes(total(t)) : `${percent(t)}% of ${bytes(total(t))}`;
}

// timeLeft is empty if there is no useful estimate.
export function timeLeft(t, bytesPerSecond) {
  const seconds = (total(t) - done(t)) / bytesPerSecond;
  return bytesPerSecond >= 1 && seconds <= 1e6 ? duration(seconds) : '';
}

// lossOf says what a transfer destroys when it completes, and is empty if that is nothing.
export const lossOf = (t) => [
  t.ifExists === 'OVERWRITE' && `replaces ${destination(t)}, even if it has changed`,
  t.removeSource && `removes ${t.source?.url}`,
].filter(Boolean).join(', and ');

// lossesView lists what transfers replace or remove. Without transfers, it warns of what any may do.
export function lossesView(transfers) {
  if (!transfers) return h('p', {}, 'Transfers that overwrite or move files will replace their destinations or remove their sources.');
  const harmful = transfers.filter(lossOf);
  return harmful.length > 0 && h('ul', { class: 'reasons' }, harmful.map((t) => h('li', {}, h('bdi', {}, `${name(t)} ${lossOf(t)}.`))));
}

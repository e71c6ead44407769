// Speeds of transfers and syncs, computed from their reported progress.

const span = 5000; // ms over which a rate is averaged
const kept = 5 * 60 * 1000;
const seen = new Map();

// Each run of a sync has its own samples.
const keyOf = (t) => t.id ?? `sync/${t.name}/${t.run}`;
const samplesOf = (t) => seen.get(keyOf(t)) ?? [];

// observe records the progress of t. Bytes that are lost and transferred again count twice.
// t.reached is the highest progress since the last restart: a node that takes over a transfer
// reports less for a moment.
export function observe(t) {
  const now = performance.now();
  const restarts = t.progress?.restarts;
  const position = Math.max(Number(t.progress?.bytesDone ?? 0), Number(t.progress?.bytesInFlight ?? 0));
  const samples = samplesOf(t);
  const last = samples.at(-1) ?? { position, moved: 0, reached: 0, restarts };
  t.reached = Math.max(Number(t.progress?.bytesDone ?? 0), last.restarts === restarts ? last.reached : 0);
  samples.push({ now, position, reached: t.reached, restarts, moved: last.moved + Math.max(0, position - last.position) });
  while (now - samples[0].now > kept) samples.shift();
  seen.delete(keyOf(t));
  seen.set(keyOf(t), samples);
  if (seen.size > 1000) seen.delete(seen.keys().next().value);
}

// rate is in bytes per second, or undefined until it is known.
export function rate(t) {
  return t.status === 'RUNNING' ? rateAt(samplesOf(t), performance.now()) : undefined;
}

// polledRate is the rate at the last observation. Unlike a watch, a slow poll is not a sign of a standstill.
export function polledRate(t) {
  const samples = samplesOf(t);
  return t.status === 'RUNNING' ? rateAt(samples, samples.at(-1)?.now) : undefined;
}

function rateAt(samples, until) {
  const last = samples.findLast((s) => s.now <= until);
  if (!last) return undefined;
  const first = samples.findLast((s) => s.now <= until - span) ?? samples[0];
  if (first === last) return until - last.now > span ? 0 : undefined;
  return last.now - first.now < 200 ? undefined : ((last.moved - first.moved) / (last.now - first.now)) * 1000;
}

// history returns the rates of the last minutes, one per second, oldest first.
export function history(t) {
  const samples = samplesOf(t);
  const now = performance.now();
  const rates = [];
  for (let at = samples[0]?.now ?? now; at <= now; at += 1000) rates.push(rateAt(samples, at) ?? 0);
  return rates;
}

// The options of a copy, a move or a new sync, its dry run, and its start. The address has the verb as
// its ID, the places in from and to, and an item for each selected path.

import { Failure, call } from '../lib/api.js';
import { field } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { secondsBetween } from '../lib/format.js';
import { asFolder, knownPlaces } from '../lib/places.js';
import { need } from '../lib/session.js';
import { address, facts, ignoreDoubleClick } from '../lib/widgets.js';
import { finishedOnce, listSyncs } from '../syncs/describe.js';
import { cronField, deletesField, ifExistsField, scheduleField, scheduleOf } from '../syncs/options.js';
import { syncAddress } from '../syncs/title.js';
import { source } from './pane.js';
import { dryRun, lossText, previewView, sameLosses } from './preview.js';
import { randomName, settingsOf, verbs } from './request.js';

const create = 'SyncService/CreateSync';
const keepFinished = 7 * 86_400; // seconds for which a completed copy or move stays in the list, at least
const reviewTime = 60_000; // ms for which a corrected result counts as current

export const title = (page) => verbs[page.id].label;

export async function run(page) {
  const { id: verb, params } = page;
  need(create, 'copy files');
  const [from, to] = ['from', 'to'].map((side) => asFolder(params.get(side) ?? ''));
  if (!Object.hasOwn(verbs, verb) || !from || !to) throw new Failure(404, { message: 'The address is incomplete. Choose the folders under Files.' });
  page.job ??= { verb, from, to, items: params.getAll('item'), places: await knownPlaces(page.signal), name: randomName(verb) };
  page.ready();
  await page.sleep();
}

export function view(page) {
  const { verb, from, to, items } = page.job;
  return [
    h('p', {}, h('a', { href: address('files', null, { from, to }) }, 'Back to the files')),
    h('h1', {}, verbs[verb].label),
    h('div', { class: 'panes' },
      h('section', {},
        h('p', {}, verbs[verb].purpose),
        facts([['From', h('bdi', {}, from)], ['Into', h('bdi', {}, to)], ['Items', items.length > 0 ? items.map(itemView) : 'everything in the source']]),
        optionsForm(page)),
      h('section', { class: 'preview' },
        h('h2', {}, 'Result of the dry run'),
        page.preview && h('div', { key: 'result' }, previewView(page.preview), startForm(page)),
        h('p', { role: 'status' }, page.busy ? 'Comparing the folders …' : !page.preview && 'A dry run comes first. It changes nothing.'),
        page.problem && h('p', { key: 'problem', class: 'bad', role: 'alert' }, page.problem))),
  ];
}

const itemView = (path) => [h('bdi', {}, path), h('br')];

function optionsForm(page) {
  const { job } = page;
  const discard = () => {
    page.preview = undefined;
    page.draw();
  };
  const onsubmit = submitter(page, async (values, signal) => {
    discard();
    page.preview = await dryRun(settingsOf(job, values), signal);
  });
  const menu = (props) => field({ ...props, disabled: page.busy, onchange: discard });
  return h('form', { onsubmit },
    menu({ ...ifExistsField, value: verbs[job.verb].ifExists }),
    job.verb === 'sync' && menu(deletesField),
    h('button', { class: !page.preview && 'primary' }, 'Dry run'));
}

function startForm(page) {
  const { job, preview, entered = {} } = page;
  const loss = lossText(preview);
  const onchange = ({ target }) => {
    page.entered = { ...page.entered, [target.name]: target.value };
    page.draw();
  };
  const kept = (props) => field({ ...props, value: entered[props.name] ?? '', onchange }); // survives another dry run
  return h('form', { onsubmit: submitter(page, (values, signal) => start(page, values, signal)) },
    job.verb === 'sync' && h('div', {},
      kept({ name: 'name', label: 'Name of the sync', required: true, pattern: '[A-Za-z0-9][\\w\\-]{0,63}', hint: 'Letters, digits, - and _' }),
      kept(scheduleField),
      entered.schedule === 'cron' && kept(cronField)),
    h('p', {}, h('button', { class: loss ? 'danger' : 'primary', onclick: ignoreDoubleClick }, `${verbs[job.verb].label} now${loss && `: ${loss}`}`)));
}

// submitter returns the handler of a form. One action runs at a time, and ends when the user leaves.
const submitter = (page, action) => async (event) => {
  event.preventDefault();
  if (page.busy) return;
  const values = Object.fromEntries(new FormData(event.target));
  Object.assign(page, { busy: true, problem: undefined });
  page.draw();
  try {
    await action(values, page.closed);
  } catch (error) {
    if (!(error instanceof Failure) && !page.closed.aborted) throw error;
    page.problem = error.message;
  }
  page.busy = false;
  page.draw();
};

async function start(page, { name, schedule, cron }, signal) {
  // The index of an existing sync could lead to another result than the dry run had.
  if (name && await exists(name, signal)) throw new Failure(409, { message: `A sync named ${name} exists. Choose another name.` });
  await confirmPreview(page, signal);
  const sync = { ...page.preview.settings, name: name ?? page.job.name, ...scheduleOf({ schedule, cron }) };
  const created = await call(create, { sync, run: true, preview: page.preview.id }, signal);
  page.preview = undefined;
  source.selected.clear();
  location.replace(syncAddress(created));
  await clearFinished(created).catch((error) => {
    if (!(error instanceof Failure)) throw error; // the next start tries again
  });
}

async function exists(name, signal) {
  try {
    await call('SyncService/GetSync', { name }, signal);
    return true;
  } catch (error) {
    if (error.code !== 'sync.not_found') throw error;
    return false;
  }
}

// clearFinished removes the user's old copies and moves. A sync that was just created provides the
// user's name and the time, because the clock of the browser may be wrong.
async function clearFinished({ configuredBy, createTime }) {
  const expired = (sync) => finishedOnce(sync) && sync.configuredBy === configuredBy && secondsBetween(sync.finishTime, createTime) > keepFinished;
  const syncs = await listSyncs();
  for (const { name } of syncs.filter(expired)) await call('SyncService/DeleteSync', { name });
}

// confirmPreview repeats the dry run, and fails if other files would be replaced or deleted now. It
// then accepts the new result for a while, or a sync of a busy folder could never start. This only saves
// the user an incomplete run: the server binds the run to the result that is shown.
async function confirmPreview(page, signal) {
  const seen = page.preview;
  if (Date.now() < seen.acceptedUntil || (seen.settings.ifExists !== 'OVERWRITE' && !seen.settings.delete)) return;
  const current = await dryRun(seen.settings, signal);
  if (sameLosses(seen, current)) return;
  page.preview = { ...current, acceptedUntil: Date.now() + reviewTime };
  throw new Failure(409, { message: 'The folders have changed, so nothing was started. Review the new result.' });
}

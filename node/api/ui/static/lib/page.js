// A Page runs one screen at one address. A screen is a module with three functions:
//   run(page)    loads data into the page, calls page.ready(), and returns when it wants to reload
//   view(page)   describes the content
//   title(page)  returns the title of the browser tab

import { Failure, call } from './api.js';
import { $, h, render } from './dom.js';
import { icon } from './icons.js';
import { keepingFocus } from './keys.js';
import { namespaceAddress } from './session.js';

const drawInterval = 250; // ms between two redraws, at least
const maxRetryDelay = 30; // seconds

export class Page {
  #module;
  #prepare;
  #screen;
  #attempt; // aborts the current call of run; undefined while the page is stopped
  #lifetime = new AbortController();
  #shown = false;
  #retryDelay = 1; // seconds
  #drawTimer;
  #drawTime = 0;
  #outdated = false;
  #wake;
  #outcome; // of the last action
  reloads = 0; // how often reload has been called

  // prepare(signal) runs before the screen, and its failures are handled like those of run.
  constructor({ section, module, id, params }, prepare) {
    this.section = section;
    this.#module = module;
    this.#prepare = prepare;
    this.id = id;
    this.params = params;
  }

  // signal ends the requests of the current call of run.
  get signal() {
    return this.#attempt?.signal ?? AbortSignal.abort();
  }

  // closed ends the requests of an action when the user leaves the page, but not when its tab is hidden.
  get closed() {
    return this.#lifetime.signal;
  }

  // start calls run repeatedly, until stop, close or a permanent failure.
  async start() {
    if (this.#attempt) return;
    for (;;) {
      const attempt = new AbortController();
      this.#attempt = attempt;
      const proceed = await this.#runOnce(attempt.signal) && !attempt.signal.aborted;
      attempt.abort();
      if (!proceed) return;
    }
  }

  stop() {
    this.#attempt?.abort();
    this.#attempt = undefined;
  }

  close() {
    this.#lifetime.abort();
    this.stop();
  }

  // runOnce returns whether run should be called again.
  async #runOnce(signal) {
    this.#outdated = false;
    try {
      [this.#screen] = await Promise.all([loadModule(this.#module), this.#prepare(signal)]);
      signal.throwIfAborted();
      await this.#screen.run(this);
    } catch (error) {
      if (signal.aborted) return false;
      if (!(error instanceof Failure)) throw error;
      if (!error.transient) {
        this.#fail(error);
        return false;
      }
      const seconds = this.#retryDelay * (0.75 + Math.random() / 2);
      this.#retryDelay = Math.min(maxRetryDelay, this.#retryDelay * 2);
      showTrouble(`${error.message} Retrying in ${Math.ceil(seconds)} s.`);
      await this.sleep(seconds * 1000);
    }
    return true;
  }

  #fail(error) {
    this.#shown = false;
    showTrouble('');
    render($('main'), [
      h('h1', {}, 'This screen cannot be shown'),
      h('p', { role: 'alert' }, error.message),
      h('p', {}, error.code.startsWith('namespace.')
        ? h('a', { href: namespaceAddress('') }, 'Go to your namespace') : h('button', { onclick: () => location.reload() }, 'Reload')),
    ]);
  }

  // ready tells the page that the screen has the data for its view.
  ready() {
    if (this.signal.aborted) return;
    this.#shown = true;
    this.#retryDelay = 1;
    showTrouble('');
    this.draw();
  }

  // sleep waits for a time, or without one indefinitely. reload and stop end the wait.
  sleep(ms) {
    const { signal } = this;
    if (this.#outdated || signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = ms === undefined ? undefined : setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
      signal.addEventListener('abort', this.#wake);
    });
  }

  // reload makes a screen that polls load its data again.
  reload() {
    this.#outdated = true;
    this.reloads++;
    this.#wake?.();
  }

  // changed schedules a redraw; many changes share one.
  changed() {
    this.#drawTimer ??= setTimeout(() => this.draw(), Math.max(0, this.#drawTime + drawInterval - performance.now()));
  }

  draw() {
    clearTimeout(this.#drawTimer);
    this.#drawTimer = undefined;
    if (this.closed.aborted || !this.#shown) return;
    this.#drawTime = performance.now();
    render($('head > title'), [`${this.#screen.title(this)} – godwit`]);
    keepingFocus(() => render($('main'), [this.#screen.view(this), this.#outcomeView()]));
  }

  #outcomeView() {
    if (!this.#outcome) return null;
    const dismiss = () => {
      this.#outcome = undefined;
      this.draw();
    };
    return h('p', { key: 'outcome', class: this.#outcome.failed ? 'outcome bad' : 'outcome' },
      this.#outcome.message, h('button', { class: 'quiet', 'aria-label': 'Dismiss the message', onclick: dismiss }, icon('x')));
  }

  // say shows the outcome of an action, and announces it to screen readers.
  say(message, failed = false) {
    this.#outcome = { message, failed };
    $('#said').replaceChildren(); // so that a repeated message is announced again
    render($('#said'), [message]);
    this.draw();
  }

  // attempt runs an action, reports its failure, and reloads. It returns whether the action succeeded.
  async attempt(label, action) {
    try {
      await action();
      return true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.say(`${label}: ${error.message}`, true);
      return false;
    } finally {
      this.reload();
    }
  }

  // act is attempt for an action that is one call of the API.
  act(label, method, request) {
    return this.attempt(label, async () => {
      this.say(`${label} …`);
      await call(method, request);
      this.say(`${label}: done.`);
    });
  }
}

// Browsers do not retry a failed import, so only reloading the page helps.
export async function loadModule(module) {
  try {
    return await import(new URL(module, document.baseURI));
  } catch (error) {
    throw new Failure(404, { message: `The server is down or was upgraded (${error.message}).` });
  }
}

function showTrouble(text) {
  render($('#trouble'), [text]);
  document.body.classList.toggle('stale', text !== '');
}

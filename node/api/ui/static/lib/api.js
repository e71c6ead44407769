// Calls of the API. The token is sent in a header, never in a URL.

import { explain } from './advice.js';

const base = new URL('../', document.baseURI);
const tokenKey = 'godwit-token';

// A node sends a byte every 15 s, even in a quiet watch.
const maxSilence = 40_000; // ms
// A read without a response is sent again, because a load balancer may then choose another node. The timeouts of its
// attempts add up to maxSilence.
const readTimeouts = [5000, 5000, 5000, 25_000]; // ms
// An action or a listing may take any time, but only while the server responds to other requests.
const probeInterval = 5000; // ms
const probeTimeout = 20_000; // ms
const readMethod = /\/(Get|List|Explain)/;

// The namespace is part of the page's URL, so that bookmarks and shared links keep it.
let namespace = new URLSearchParams(location.search).get('namespace');
export const useNamespace = (name) => { namespace = name; };

export const token = {
  get: () => sessionStorage.getItem(tokenKey) ?? localStorage.getItem(tokenKey),
  set(value, remember) {
    this.clear();
    (remember ? localStorage : sessionStorage).setItem(tokenKey, value);
  },
  clear() {
    sessionStorage.removeItem(tokenKey);
    localStorage.removeItem(tokenKey);
  },
};

// Failure is an error of the API. The status is 0 if the server did not respond.
export class Failure extends Error {
  #detail;

  constructor(status, detail, advice) {
    const { code = '', message = '', field = '', webErrorStatus, hostKey } = detail;
    super(explain({ code, message, webErrorStatus }, advice));
    Object.assign(this, { status, code, field, webErrorStatus, hostKey });
    this.#detail = detail;
  }

  // withAdvice returns the failure with the advice of one screen, by error code.
  withAdvice(advice) {
    return new Failure(this.status, this.#detail, advice);
  }

  // A transient failure may be gone at the next attempt, such as that of a starting node.
  get transient() {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }
}

const notResponding = () => new Failure(0, { message: 'The server is not responding.' });
export const connectionLost = () => new Failure(0, { message: 'The connection was lost.' });

// apiURL resolves a path of the API, which a proxy may serve below a prefix.
export const apiURL = (path) => new URL(path.replace(/^\//, ''), base);

// signIn asks the user for a token.
let signIn = () => Promise.reject(new Error('no sign-in'));
export const onSignIn = (ask) => { signIn = ask; };

// slowReads has the requests whose last response took longer than the first timeout.
const slowReads = new Set();

// fetchRead is fetch for a request that is safe to repeat. A slow request is sent once, because the short attempts
// would only delay it and add to the server's load.
async function fetchRead(url, init) {
  const key = `${url} ${init.body}`;
  const wasSlow = slowReads.delete(key);
  for (const timeout of wasSlow ? [maxSilence] : readTimeouts) {
    const start = Date.now();
    const attempt = new AbortController();
    const timer = setTimeout(() => attempt.abort(), timeout);
    try {
      const response = await fetch(url, { ...init, signal: AbortSignal.any([attempt.signal, init.signal].filter(Boolean)) });
      if (Date.now() - start > readTimeouts[0]) slowReads.add(key);
      return response;
    } catch (error) {
      if (!attempt.signal.aborted) throw error;
    } finally {
      clearTimeout(timer);
    }
  }
  throw notResponding();
}

// whileResponding waits for a promise, and fails if the server stops responding in the meantime.
export function whileResponding(promise) {
  return new Promise((resolve, reject) => {
    const giveUp = () => reject(new Failure(0, { message: 'The server is not responding. A change may still take effect when it is back.' }));
    let settled = false;
    let timer;
    const probe = async () => {
      timer = setTimeout(giveUp, probeTimeout);
      await fetch(apiURL('livez'), { cache: 'no-store' }).catch(() => {}); // a broken connection also ends the promise
      clearTimeout(timer);
      if (!settled) timer = setTimeout(probe, probeInterval);
    };
    timer = setTimeout(probe, probeInterval);
    promise.then(resolve, reject).finally(() => {
      settled = true;
      clearTimeout(timer);
    });
  });
}

// fetchOnce is fetch for a request that must not be repeated.
const fetchOnce = (url, init) => whileResponding(fetch(url, init));

// fetch throws on a header with other characters than Latin-1, so the server could not even reject such a token.
const headerValue = (text) => Array.from(new TextEncoder().encode(text.replace(/\p{Cc}/gu, '?')), (octet) => String.fromCharCode(octet)).join('');

// send returns a successful response or throws a Failure. transport works like fetch.
export async function send(path, { type = 'application/json', inNamespace = namespace, transport = fetchOnce, ...init }) {
  for (;;) {
    const used = token.get();
    const headers = { 'Content-Type': type };
    if (used) headers.Authorization = `Bearer ${headerValue(used)}`;
    if (inNamespace) headers['Godwit-Namespace'] = encodeURIComponent(inNamespace);
    let response;
    try {
      response = await transport(apiURL(path), { ...init, headers, cache: 'no-store' });
    } catch (error) {
      throw init.signal?.aborted || error instanceof Failure ? error : notResponding();
    }
    if (response.ok) return response;
    const failure = await failureOf(response);
    if (response.status !== 401 || !response.headers.has('WWW-Authenticate')) throw failure;
    // Another call may have obtained a new token in the meantime.
    if (token.get() === used) await signIn(used ? 'The server rejected this token.' : '');
  }
}

// detailOf returns the error of the API inside an error of the Connect protocol.
export const detailOf = (error) => error.details?.[0]?.debug ?? error;

async function failureOf(response) {
  try {
    return new Failure(response.status, detailOf(await response.json()));
  } catch {
    return new Failure(response.status, { message: `The server responded with status ${response.status}.` });
  }
}

// call sends one request: call('TransferService/GetTransfer', { id }).
export async function call(method, request = {}, signal, inNamespace) {
  const options = { method: 'POST', body: JSON.stringify(request), signal, inNamespace, transport: readMethod.test(method) ? fetchRead : fetchOnce };
  return bodyOf(await send(`godwit.v1.${method}`, options), signal);
}

// read requests a GET route, without its empty parameters.
export async function read(path, params, signal) {
  const query = new URLSearchParams(Object.entries(params).filter(([, value]) => value));
  return bodyOf(await send(`v1/${path}?${query}`, { signal, transport: fetchRead }), signal);
}

async function bodyOf(response, signal) {
  let body = '';
  for await (const text of texts(response, signal)) body += text;
  try {
    return JSON.parse(body);
  } catch {
    throw connectionLost();
  }
}

// listAll returns the items in one field of all pages of a list.
export async function listAll(method, field, signal) {
  const items = [];
  let pageToken = '';
  do {
    const response = await call(method, { pageSize: 1000, pageToken }, signal);
    items.push(...response[field]);
    pageToken = response.nextPageToken;
  } while (pageToken);
  return items;
}

// chunks yields the body of a response as it arrives. Leaving the loop closes the connection. wait may limit each read.
export async function* chunks(body, signal, wait = (read) => read) {
  const reader = body.getReader();
  try {
    for (let read = await wait(reader.read()); !read.done; read = await wait(reader.read())) yield read.value;
  } catch (error) {
    throw signal?.aborted || error instanceof Failure ? error : connectionLost();
  } finally {
    reader.cancel().catch(() => {}); // fails if the connection is already broken
  }
}

// texts is like chunks for the text of a response, and fails if the server stays silent.
async function* texts(response, signal) {
  const silence = new AbortController();
  const start = () => setTimeout(() => silence.abort(), maxSilence);
  let timer = start();
  try {
    for await (const text of chunks(response.body.pipeThrough(new TextDecoderStream(), { signal: silence.signal }), signal)) {
      clearTimeout(timer);
      yield text;
      timer = start();
    }
  } catch (error) {
    throw silence.signal.aborted ? notResponding() : error;
  } finally {
    clearTimeout(timer);
  }
}

// watch yields the messages of a GET route that sends one JSON object per line.
export async function* watch(path, params, signal) {
  const query = new URLSearchParams(params);
  query.set('watch', '');
  const response = await send(`v1/${path}?${query}`, { signal, transport: fetchRead });
  let rest = '';
  for await (const text of texts(response, signal)) {
    const lines = (rest + text).split('\n');
    rest = lines.pop();
    for (const message of lines.map((line) => JSON.parse(line))) {
      if (message.error) throw new Failure(503, message.error);
      yield message;
    }
  }
}

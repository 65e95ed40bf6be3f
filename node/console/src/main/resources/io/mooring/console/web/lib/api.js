import { query } from './router.js';
import { session } from './session.js';

/** The root of the member's URLs, which a reverse proxy may have below a path of its own. */
const ROOT = new URL('../../', import.meta.url);
const TIMEOUT_MS = 20_000;
const BODY_TIMEOUT_MS = 60_000;

// The codes of gRPC.
const CANCELLED = 1;
const UNKNOWN = 2;
const DEADLINE_EXCEEDED = 4;
const NOT_FOUND = 5;
const UNAVAILABLE = 14;
const UNAUTHENTICATED = 16;

/** A refusal by the member, or no answer from it. */
export class ApiError extends Error {
  /**
   * @param {number} code as in gRPC
   * @param {string} message
   * @param {number} status of HTTP; 0 without an answer
   */
  constructor(code, message, status) {
    super(message);
    this.code = code;
    this.status = status;
    /** Whether the roles of the user lack a permission. A refused origin has the same code. */
    this.denied = message === 'etcdserver: permission denied';
    /** Whether the member, and not a proxy, says that there is no such thing. */
    this.notFound = code === NOT_FOUND;
    /** Whether the member did not answer. A write may have been carried out nevertheless. */
    this.offline = status === 0;
    /** Whether a write may have been applied, or may still be (guarantee P7). */
    this.outcomeUnknown =
      ([CANCELLED, DEADLINE_EXCEEDED, UNAVAILABLE].includes(code) &&
        message !== 'etcdserver: no leader') ||
      /^(etcdserver: request timed out|A proxy returned HTTP (408|5))/.test(message);
    /** Whether a write was applied despite the error (guarantee P7). */
    this.applied = message.startsWith('mooring: the write was applied');
    /** Whether a login would help. A JWT also ends with each change of users or roles. */
    this.needsLogin =
      code === UNAUTHENTICATED || /: (user name is empty|revision of auth store is old)$/.test(message);
  }
}

/**
 * @typedef {object} Options
 * @property {import('./router.js').Params} [params] the query
 * @property {unknown} [body] sent as JSON
 * @property {AbortSignal} [signal]
 */

/**
 * Sends a request as the user of the session. Only the wait for the headers has a time limit.
 *
 * @param {string} method
 * @param {string} path from the root of the member
 * @param {Options} [options]
 * @returns {Promise<Response>} fails with an ApiError unless the status is 2xx
 */
export async function send(method, path, { params = {}, body, signal } = {}) {
  const url = new URL(path.replace(/^\//, ''), ROOT);
  query(params).forEach((value, name) => url.searchParams.append(name, value));
  const token = session.token;
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), TIMEOUT_MS);
  let response;
  try {
    response = await fetch(url, {
      method,
      headers: {
        'Mooring-Console': '1', // proves the origin, even if a proxy changes Host
        // Authorization is left to a proxy. The gateway wants metadata with a prefix, the other routes without.
        ...(token && { 'Grpc-Metadata-Token': token, Token: token }),
        ...(method !== 'GET' && { 'Content-Type': 'application/json' }),
      },
      body: body === undefined ? null : JSON.stringify(body),
      signal: signal ? AbortSignal.any([signal, late.signal]) : late.signal,
    });
  } catch {
    throw noAnswer(signal);
  } finally {
    clearTimeout(timer);
  }
  if (response.ok) {
    return response;
  }
  const error = await refusal(response);
  if (error.needsLogin && token === session.token) {
    session.update({ token: '', authEnabled: true, expired: session.user !== '' });
  }
  throw error;
}

/** @param {AbortSignal | undefined} signal */
function noAnswer(signal) {
  return signal?.aborted ? signal.reason : new ApiError(UNAVAILABLE, 'The member is not responding.', 0);
}

/** @param {Response} response */
async function refusal(response) {
  const body = await response.json().catch(() => null);
  const error = body?.error ?? body; // a stream of the gateway wraps its error
  if (typeof error?.message === 'string' && typeof error.code === 'number') {
    return new ApiError(error.code, error.message, response.status);
  }
  // A proxy in front of the member has answered in its place.
  const { status, url } = response;
  if (status >= 502) {
    return noAnswer(undefined);
  }
  const advice =
    status === 401
      ? 'Reload the page to log in to the proxy.'
      : 'Configure it to forward /console/, /v3/ and /catalogue/ to the member.';
  return new ApiError(UNKNOWN, `A proxy returned HTTP ${status} for ${new URL(url).pathname}. ${advice}`, status);
}

/**
 * Sends a request and returns the JSON of its answer.
 *
 * @param {string} method
 * @param {string} path from the root of the member
 * @param {Options} [options]
 * @returns {Promise<any>}
 */
export async function request(method, path, options = {}) {
  const response = await send(method, path, options);
  let timer = 0;
  const late = new Promise((_, reject) => (timer = setTimeout(reject, BODY_TIMEOUT_MS)));
  try {
    return await Promise.race([response.json(), late]);
  } catch {
    throw noAnswer(options.signal);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Calls etcd's API through the gateway. Its 64-bit numbers are strings, and must stay so.
 *
 * @param {string} path such as kv/range
 * @param {object} [body]
 * @param {{signal?: AbortSignal}} [options]
 */
export function rpc(path, body = {}, options = {}) {
  return request('POST', `/v3/${path}`, { ...options, body });
}

/**
 * Calls a route of the console with a query.
 *
 * @param {string} path
 * @param {import('./router.js').Params} [params]
 * @param {{signal?: AbortSignal}} [options]
 */
export function get(path, params = {}, options = {}) {
  return request('GET', `/console/api/${path}`, { ...options, params });
}

/**
 * Calls a route of the console with a body.
 *
 * @param {string} path
 * @param {object} [body]
 * @param {{signal?: AbortSignal}} [options]
 */
export function post(path, body = {}, options = {}) {
  return request('POST', `/console/api/${path}`, { ...options, body });
}

/** Replacements for etcd's error texts, which are written for programs. */
const EXPLANATIONS = new Map([
  ['context deadline exceeded', 'The request timed out. The cluster may be busy or have no leader'],
  ['mvcc: required revision has been compacted', 'This revision has been compacted'],
  ['mvcc: required revision is a future revision', 'This revision does not exist yet'],
  ['mvcc: database space exceeded', 'The cluster is out of space. See the Overview page'],
]);

/**
 * Returns the text of an error for people: without the server's name, and as a sentence.
 *
 * @param {unknown} error
 */
export function explain(error) {
  const message = error instanceof Error ? error.message : String(error);
  const bare = message.replace(/^(etcdserver|mooring): /, '');
  const text = EXPLANATIONS.get(bare) ?? bare;
  return text.charAt(0).toUpperCase() + text.slice(1) + (text.endsWith('.') ? '' : '.');
}

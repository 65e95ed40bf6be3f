// The catalogue's JSON API, within the namespace that the link of the page names.

import { post, request } from './api.js';
import { NAMESPACES, namespace, query } from './router.js';

export const API = '/catalogue/v1/';

/**
 * @typedef {object} Problem a service that needs attention
 * @property {string} name
 * @property {'unavailable' | 'vanished' | 'degraded'} problem
 * @property {string} reason
 * @property {string | null} time when it vanished
 * @property {string | null} since when the instance of the reason got its status, if the member remembers
 * @property {number} instances
 * @property {number} up
 */

/** @typedef {{total: number, problems: Problem[]}} Problems */

/**
 * Reads a list.
 *
 * @param {string} path
 * @param {import('./router.js').Params} [values]
 * @param {AbortSignal} [signal]
 */
export function list(path, values = {}, signal) {
  const params = new URLSearchParams(query(values));
  params.set('namespace', namespace());
  return request('GET', API + path, { params, signal });
}

/**
 * Sends a change.
 *
 * @param {string} path
 * @param {object} body
 */
export function change(path, body) {
  return request('POST', API + path, { body: { ...body, namespace: namespace() } });
}

/**
 * Registers an instance, unless its service already has one at that address.
 *
 * @param {object} body as for `register`
 */
export function create(body) {
  return post('instances/create', { ...body, namespace: namespace() });
}

/** Returns what the keys of the namespace begin with. */
export function root() {
  return namespace() === 'default' ? '' : NAMESPACES + namespace();
}

// What the page reads and writes through the gateway. Every write of a key names the version that
// it replaces.

import { rpc } from '../../lib/api.js';
import { fromBase64, prefixEnd, toBase64 } from '../../lib/bytes.js';
import { bytesOf } from './names.js';

/**
 * A version of a key. Its numbers are decimal strings.
 * @typedef {{value: Uint8Array, modified: string, created: string, version: string, lease: string}} Entry
 */

/**
 * The beginning and the size of a value, as lists have them.
 * @typedef {{preview?: string, size?: number}} Preview
 */

/** @param {any} range a RangeResponse @returns {Entry | null} */
function entryOf(range) {
  const found = range?.kvs?.[0];
  return found
    ? {
        value: fromBase64(found.value ?? ''),
        modified: found.mod_revision,
        created: found.create_revision,
        version: found.version,
        lease: found.lease ?? '0',
      }
    : null;
}

/**
 * Reads a key from this member, also while it has no quorum.
 * @param {string} key
 * @param {{revision?: string, keysOnly?: boolean, signal?: AbortSignal}} options
 */
export async function read(key, { revision, keysOnly = false, signal }) {
  const request = { key: btoa(key), revision: revision || '0', keys_only: keysOnly, serializable: true };
  return entryOf(await rpc('kv/range', request, { signal }));
}

/**
 * @param {string} key
 * @param {Entry | null} expected
 * @param {object} operation
 * @returns {Promise<{done: boolean, current: Entry | null}>} `current` only if it was not done
 */
async function unlessChanged(key, expected, operation) {
  const reply = await rpc('kv/txn', {
    compare: [{ key: btoa(key), target: 'MOD', mod_revision: expected?.modified ?? '0' }],
    success: [operation],
    failure: [{ request_range: { key: btoa(key) } }],
  });
  return { done: Boolean(reply.succeeded), current: entryOf(reply.responses?.[0]?.response_range) };
}

/**
 * Writes a value unless the key has changed. The key stays on its lease.
 * @param {string} key
 * @param {Uint8Array} value
 * @param {Entry | null} expected null if the key must not exist
 */
export const save = (key, value, expected) =>
  unlessChanged(key, expected, {
    request_put: { key: btoa(key), value: toBase64(value), ignore_lease: expected !== null },
  });

/** Deletes a key unless it has changed. @param {string} key @param {Entry} expected */
export const remove = (key, expected) =>
  unlessChanged(key, expected, { request_delete_range: { key: btoa(key) } });

/** Deletes all keys of a prefix, and returns their number. @param {string} prefix */
export async function removeAll(prefix) {
  const request = { key: btoa(prefix), range_end: toBase64(prefixEnd(bytesOf(prefix))) };
  return Number((await rpc('kv/deleterange', request)).deleted ?? 0);
}

/** Runs one task at a time: starting one aborts the one before. */
export class Latest {
  /** @type {AbortController | null} */
  #running = null;

  get busy() {
    return this.#running !== null;
  }

  /**
   * @param {AbortSignal} outer
   * @param {(signal: AbortSignal) => Promise<void>} task
   * @param {(error: unknown) => void} onError not called after an abort
   */
  async run(outer, task, onError) {
    this.#running?.abort();
    const mine = new AbortController();
    const signal = AbortSignal.any([outer, mine.signal]);
    this.#running = mine;
    try {
      await task(signal);
    } catch (error) {
      if (!signal.aborted) onError(error);
    } finally {
      if (this.#running === mine) this.#running = null;
    }
  }
}

// What the page reads and writes through the gateway. Every write of a key names the version that
// it replaces.

import { rpc } from '../../lib/api.js';
import { equal, fromBase64, prefixEnd, toBase64 } from '../../lib/bytes.js';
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
 * Reads a key from this member, also while it has no quorum. `keysOnly` omits its value and lease.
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
 * @returns {Promise<{done: boolean, current: Entry | null}>} `current` has no value or lease if it was done
 */
async function unlessChanged(key, expected, operation) {
  const reply = await rpc('kv/txn', {
    compare: [{ key: btoa(key), target: 'MOD', mod_revision: expected?.modified ?? '0' }],
    success: [operation, { request_range: { key: btoa(key), keys_only: true } }],
    failure: [{ request_range: { key: btoa(key) } }],
  });
  const current = entryOf(reply.responses?.at(-1)?.response_range);
  return { done: Boolean(reply.succeeded), current };
}

/**
 * Writes a value unless the key has changed, and returns the key as it is afterward. The key stays
 * on its lease.
 * @param {string} key
 * @param {Uint8Array} value
 * @param {Entry | null} expected null if the key must not exist
 */
export async function save(key, value, expected) {
  const put = { key: btoa(key), value: toBase64(value), ignore_lease: expected !== null };
  const { done, current } = await unlessChanged(key, expected, { request_put: put });
  if (done) return { done, current: current && { ...current, value, lease: expected?.lease ?? '0' } };
  // The value is already there if an earlier attempt, perhaps the browser's own, lost its response.
  return { done: current !== null && equal(current.value, value), current };
}

/** Deletes a key unless it has changed. @param {string} key @param {Entry} expected */
export const remove = (key, expected) =>
  unlessChanged(key, expected, { request_delete_range: { key: btoa(key) } });

/** Deletes any version of a key, and returns whether it existed. @param {string} key */
export const removeAnyVersion = async (key) => Boolean((await rpc('kv/deleterange', { key: btoa(key) })).deleted);

/**
 * Deletes all keys of a prefix, and returns their number.
 * @param {string} prefix
 * @param {string | null} countedAt the write is rejected if keys were created after this revision
 */
export async function removeAll(prefix, countedAt) {
  const range = { key: btoa(prefix), range_end: toBase64(prefixEnd(bytesOf(prefix))) };
  const older = (/** @type {string} */ revision) =>
    ({ ...range, target: 'CREATE', result: 'LESS', create_revision: `${BigInt(revision) + 1n}` });
  const reply = await rpc('kv/txn', {
    compare: countedAt ? [older(countedAt)] : [],
    success: [{ request_delete_range: range }],
  });
  if (!reply.succeeded) throw new Error('Keys were added to this prefix after it was counted.');
  return Number(reply.responses[0].response_delete_range.deleted ?? 0);
}

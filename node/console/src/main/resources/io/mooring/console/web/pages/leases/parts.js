import { html } from 'lit';
import { post } from '../../lib/api.js';
import { hexId } from '../../lib/bytes.js';
import { href } from '../../lib/router.js';
import '../../ui/countdown.js';
import { badge } from '../../ui/parts.js';

/** The leader revokes a lease sooner than this, unless the expiry guard holds it. */
const OVERDUE_MS = 1000;

/**
 * A lease. `remainingMs` is null while no leader answers.
 * @typedef {{lease: string, ttl?: number, remainingMs?: number | null}} Timed
 */

/** @typedef {Timed & {keys: {key: string}[], count: number, more?: boolean}} Lease */

/**
 * Calls a route, and adds the time `at` which its remaining times were right.
 * @param {string} path
 * @param {Record<string, string>} params
 * @param {AbortSignal} signal
 */
export const timed = async (path, params, signal) => ({ ...(await post(path, params, { signal })), at: performance.now() });

/** @param {Timed} row */
export const leaseLink = ({ lease }) =>
  lease === '0'
    ? html`<span class="muted">No lease</span>`
    : html`<a class="mono" href=${href('leases', { lease: hexId(lease) })}>${hexId(lease)}</a>`;

/** @param {Timed} row @param {number} at */
export function expiry({ lease, ttl, remainingMs }, at) {
  if (typeof remainingMs !== 'number') return html`<span class="muted">${lease === '0' ? 'Never' : 'Unknown'}</span>`;
  if (remainingMs < -OVERDUE_MS) return badge('Overdue', 'warn');
  return html`<mc-countdown .until=${at + remainingMs} .total=${ttl}></mc-countdown>`;
}

// The rule for stale data on every page: if the latest read failed, the data is labeled with its
// age and the cause. Data that the user may no longer read is removed.

import { html, nothing } from 'lit';
import { ApiError, explain } from '../lib/api.js';
import { clock } from '../lib/format.js';
import { session } from '../lib/session.js';
import { failure, loading, notice } from './parts.js';

/**
 * Renders the result of a query, or a placeholder if it has none.
 *
 * @template T
 * @param {{value: T | undefined, error: unknown, readAt: number}} query
 * @param {(value: T) => unknown} view
 */
export function show({ value, error, readAt }, view) {
  if (value === undefined || (error instanceof ApiError && error.denied)) {
    return error ? failure(error) : loading();
  }
  return html`${staleNotice({ error, readAt })}${view(value)}`;
}

/**
 * The label alone, for data that is spread over a page.
 *
 * @param {{error: unknown, readAt: number}} query
 */
export function staleNotice({ error, readAt }) {
  // The shell labels the whole page while the member is unreachable.
  if (!error || !readAt || session.lostSince) {
    return nothing;
  }
  const title = `Out of date: last updated at ${clock(readAt)}`;
  return html`<div class="stale">${notice('warn', title, explain(error))}</div>`;
}

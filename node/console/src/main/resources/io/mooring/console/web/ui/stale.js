import { nothing } from 'lit';
import { ApiError, explain } from '../lib/api.js';
import { notice } from './parts.js';

/**
 * Says that what a page shows could not be read again. The shell tells of a lost member itself.
 *
 * @param {unknown} error of the latest request, or null
 */
export function staleNotice(error) {
  return !error || (error instanceof ApiError && error.offline)
    ? nothing
    : notice('warn', 'This page is out of date', explain(error));
}

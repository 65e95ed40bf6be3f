import { html, nothing } from 'lit';
import { Element } from '../../lib/element.js';
import { count } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { href } from '../../lib/router.js';
import { icon } from '../../ui/icons.js';
import { badge, empty, notice, table } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { keyLink, keyView, namespaceFor, typed } from '../keys/names.js';
import { preview } from '../keys/value.js';
import { expiry, leaseLink, timed } from './parts.js';

/** @typedef {import('./parts.js').Timed & import('../keys/store.js').Preview & {key: string, created: string, user: string | null}} Request */
/** @typedef {{name: string, length: number, partial: boolean, requests: Request[]}} Queue the oldest request is first */

/** Candidates put a value into their keys; a request for a lock has none. @param {Queue} queue */
const isElection = (queue) => queue.requests.some((request) => request.size);

/** @param {Queue} queue */
const kindBadge = (queue) => (isElection(queue) ? badge('Election', 'accent') : badge('Lock', 'info'));

/** @param {Queue} queue @param {number} index @param {number} permits */
function place(queue, index, permits) {
  if (queue.partial) return html`<span class="turn">Position unknown</span>`;
  if (index >= permits) return html`<span class="turn"><span class="turn-number num">${index - permits + 1}</span> Waiting</span>`;
  return isElection(queue)
    ? html`<span class="turn holds">${icon('crown')} Leader</span>`
    : html`<span class="turn holds">${icon('lock')} Holder</span>`;
}

/** A queue in a list: its holder, and the first that wait. @param {Queue} queue @param {number} at */
export function queueSummary(queue, at) {
  const name = atob(queue.name);
  const further = queue.length - queue.requests.length;
  const link = href('leases', { ...namespaceFor(name), lock: typed(name) });
  return html`<li class="queue">
    <div class="spread">
      <h3><a class="key-link" href=${link}>${keyView(name, 80)}</a></h3>
      ${kindBadge(queue)}
    </div>
    <ol>
      ${queue.requests.map(
        (request, i) =>
          html`<li>
            ${place(queue, i, 1)}
            <span class="queue-who">${request.size ? preview(request) : html`${request.user ? `${request.user} · ` : nothing}${leaseLink(request)}`}</span>
            ${expiry(request, at)}
          </li>`,
      )}
    </ol>
    ${further > 0 ? html`<a class="queue-more" href=${link}>${count(further)} more waiting</a>` : nothing}
  </li>`;
}

/** The queue of the lock or election `name`. The event `permits` has the number that the user types. */
class QueueDetails extends Element {
  static properties = { name: { attribute: false }, permits: { attribute: false } };

  /** @type {Query<Queue & {at: number}>} */
  #queue = new Query(this);

  constructor() {
    super();
    this.name = '';
    this.permits = 1;
  }

  firstUpdated() {
    const name = btoa(this.name);
    this.poll(1000, () => this.#queue.refresh((signal) => timed('locks/one', { name }, signal)));
  }

  render() {
    const queue = this.#queue.value;
    return html`<section class="card" aria-labelledby="queue-name">
      <header class="place">
        <h2 id="queue-name" class="mono path">${keyView(this.name, 200)}</h2>
        ${queue?.length ? kindBadge(queue) : nothing}
        <div class="row place-actions">
          ${queue && !isElection(queue)
            ? html`<label class="row permits">
                Semaphore permits
                <input type="number" min="1" .value=${String(this.permits)} @input=${this.#typePermits} />
              </label>`
            : nothing}
          <a href=${href('keys', { prefix: typed(`${this.name}/`) })}>View keys</a>
        </div>
      </header>
      ${show(this.#queue, (queue) => this.#requests(queue))}
    </section>`;
  }

  /** @param {Event} event */
  #typePermits(event) {
    const { value } = /** @type {HTMLInputElement} */ (event.target);
    if (/^[1-9]\d*$/.test(value)) this.dispatchEvent(new CustomEvent('permits', { detail: value }));
  }

  /** @param {Queue & {at: number}} queue */
  #requests(queue) {
    const partial = notice('warn', 'Queue order unknown', 'The queue is too long, or you do not have permission to read all of its keys.');
    if (queue.length === 0) {
      return queue.partial ? html`<div class="place-body">${partial}</div>` : empty('lock', 'Not held', 'There are no keys under this name.');
    }
    const further = queue.length - queue.requests.length;
    /** @type {{title: string, cell: (request: Request) => unknown, numeric?: boolean, wide?: boolean, optional?: boolean}[]} */
    const columns = [
      { title: 'Position', cell: (request) => place(queue, queue.requests.indexOf(request), this.permits) },
      ...(isElection(queue) ? [{ title: 'Candidate', cell: preview }] : []),
      ...(queue.requests.some(({ user }) => user) ? [{ title: 'User', cell: (/** @type {Request} */ { user }) => user ?? 'Unknown' }] : []),
      { title: 'Lease', cell: leaseLink, optional: isElection(queue) },
      { title: 'Key', cell: (request) => keyLink(atob(request.key), { below: `${this.name}/` }), wide: true, optional: true },
      { title: 'Token', cell: (request) => request.created, numeric: true, optional: true },
      { title: 'Expires in', cell: (request) => expiry(request, queue.at) },
    ];
    return html`${queue.partial ? html`<div class="place-body">${partial}</div>` : nothing}
      ${table({ label: 'Requests', columns, rows: queue.requests, key: (/** @type {Request} */ request) => request.key })}
      <p class="list-end muted">
        ${further > 0 ? `${count(further)} more are waiting.` : nothing} The fencing token is the revision at which a request was created.
        Revoking a lease removes its requests.
      </p>`;
  }
}

customElements.define('mc-queue', QueueDetails);

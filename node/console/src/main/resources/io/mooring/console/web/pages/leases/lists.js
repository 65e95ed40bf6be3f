import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { Element, pause } from '../../lib/element.js';
import { count, duration } from '../../lib/format.js';
import { card, empty, failure, loading, notice, stat, table } from '../../ui/parts.js';
import { keyLink } from '../keys/names.js';
import { Latest } from '../keys/store.js';
import { expiry, leaseLink, timed } from './parts.js';
import { queueSummary } from './queue.js';

/** @typedef {import('./parts.js').Lease} Lease */
/** @typedef {{total: number, incomplete: boolean, at: number}} Listing */
/** @typedef {Listing & {rows: Lease[], all: boolean}} Leases */
/** @typedef {Listing & {rows: import('./queue.js').Queue[], waiting: number}} Queues */

/** @param {Listing} listing */
const total = (listing) => `${count(listing.total)}${listing.incomplete ? '+' : ''}`;

/**
 * The leases and queues of the keys that begin with `start`. The event `numbered` asks to change
 * whether a number before the lease in a key is the Java client's, or part of the name.
 */
class LeaseLists extends Element {
  static properties = {
    start: { attribute: false },
    numbered: { attribute: false },
    leases: { state: true },
    queues: { state: true },
    error: { state: true },
  };

  #reading = new Latest();

  constructor() {
    super();
    this.start = '';
    this.numbered = true;
    /** @type {Leases | null} */
    this.leases = null;
    /** @type {Queues | null} */
    this.queues = null;
    /** @type {unknown} */
    this.error = null;
  }

  firstUpdated() {
    this.poll(1000, async () => {
      const began = performance.now();
      if (!this.#reading.busy) await this.#load();
      // The lists scan all leased keys. With very many, they must not occupy a reader of the member.
      await pause(Math.min(4 * (performance.now() - began), 10_000), this.signal);
    });
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (this.hasUpdated && (changed.has('start') || changed.has('numbered'))) this.#load();
  }

  #load() {
    const prefix = btoa(this.start);
    return this.#reading.run(
      this.signal,
      async (signal) => {
        await Promise.all([
          timed('leases/list', { prefix }, signal).then((leases) => (this.leases = this.#steady(leases))),
          timed('locks/list', { prefix, numbered: this.numbered ? '1' : '0' }, signal).then((queues) => (this.queues = queues)),
        ]);
        this.error = null;
      },
      (error) => (this.error = error),
    );
  }

  /** Renewals reorder the list all the time, but no row may move under the user's hand. @param {Leases} leases */
  #steady(leases) {
    if (!this.leases || !this.querySelector('.table:hover, .table a:focus-visible')) return leases;
    const places = new Map(this.leases.rows.map((row, i) => [row.lease, i]));
    const place = (/** @type {Lease} */ row) => places.get(row.lease) ?? places.size;
    return { ...leases, rows: [...leases.rows].sort((a, b) => place(a) - place(b)) };
  }

  render() {
    const { leases, queues } = this;
    if (!leases && this.error) return failure(this.error);
    const times = leases?.rows.flatMap((lease) => lease.remainingMs ?? []) ?? [];
    const untimed = leases?.rows.length && times.length === 0;
    const next = leases && times.length ? html`<mc-countdown .until=${leases.at + Math.min(...times)}></mc-countdown>` : '–';
    return html`<div class="stack">
      ${this.error ? failure(this.error) : nothing}
      ${untimed ? notice('warn', 'Lease expiry times are unavailable', 'Only the leader tracks them, and it has not responded. Leases are sorted by ID instead.') : nothing}
      <div class="stats">
        ${stat('Leases', leases ? total(leases) : '–', !leases || leases.all ? 'In the cluster' : this.start ? 'With keys under this prefix' : 'With keys visible to you')}
        ${stat('Next expiry', next, 'Unless renewed')}
        ${stat('Locks and elections', queues ? total(queues) : '–', 'Currently held')}
        ${stat('Waiting', queues ? count(queues.waiting) : '–', 'Across all queues')}
      </div>
      <div class="lease-lists">
        ${card({ title: 'Locks and elections', hint: 'Longest queue first', flush: true }, queues ? this.#queues(queues) : loading())}
        ${card({ title: 'Leases', hint: 'Earliest expiry first', flush: true }, leases ? this.#leases(leases) : loading())}
      </div>
    </div>`;
  }

  /** @param {Queues} queues */
  #queues(queues) {
    if (queues.rows.length === 0) {
      return empty('lock', 'No locks or elections', 'They appear here when a client acquires a lock or campaigns in an election.');
    }
    const ambiguous = queues.rows.some((queue) => queue.requests.some((request) => /.\/[1-9]\d*\/[^/]+$/s.test(atob(request.key))));
    return html`<ul class="queues">
        ${repeat(queues.rows, (queue) => queue.name, (queue) => queueSummary(queue, queues.at))}
      </ul>
      ${this.#rest(queues, queues.rows.length)}
      ${ambiguous || !this.numbered
        ? html`<div class="list-end">
            <label class="row check">
              <input type="checkbox" .checked=${!this.numbered} @change=${() => this.dispatchEvent(new Event('numbered'))} />
              Lock names end in a number
            </label>
            <p class="muted">Otherwise the 7 in <code>/locks/a/7/…</code> is treated as the Java client's request number for the lock <code>/locks/a</code>.</p>
          </div>`
        : nothing}`;
  }

  /** @param {Leases} leases */
  #leases(leases) {
    if (leases.rows.length === 0) return empty('lease', 'No leases', 'Keys attached to a lease are deleted when its owner stops renewing it.');
    /** @param {Lease} lease */
    const keys = ({ keys: [first], count: all, more }) =>
      first
        ? html`<span class="lease-first">${keyLink(atob(first.key))}${all > 1 ? html`<span class="muted num">+${count(all - 1)}${more ? '…' : ''}</span>` : nothing}</span>`
        : html`<span class="muted">None</span>`;
    return html`${table({
      label: 'Leases',
      columns: [
        { title: 'Lease', cell: leaseLink },
        { title: 'Keys', cell: keys, wide: true, optional: true },
        { title: 'TTL', cell: (/** @type {Lease} */ lease) => duration(lease.ttl ?? 0), numeric: true, optional: true },
        { title: 'Expires in', cell: (/** @type {Lease} */ lease) => expiry(lease, leases.at) },
      ],
      rows: leases.rows,
      key: (/** @type {Lease} */ lease) => lease.lease,
    })}${this.#rest(leases, leases.rows.length)}`;
  }

  /** @param {Listing} listing @param {number} shown */
  #rest(listing, shown) {
    if (listing.total <= shown && !listing.incomplete) return nothing;
    const among = listing.incomplete ? `of the first ${count(listing.total)} found; there may be more` : `of ${count(listing.total)}`;
    return html`<p class="list-end muted">Showing ${count(shown)} ${among}. Enter a key prefix to filter the list.</p>`;
  }
}

customElements.define('mc-lease-lists', LeaseLists);

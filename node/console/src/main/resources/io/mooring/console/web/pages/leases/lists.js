import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { Element, pause } from '../../lib/element.js';
import { count, duration } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { session } from '../../lib/session.js';
import { card, empty, notice, stat, table } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { keyLink, rootFolder } from '../keys/names.js';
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
  };

  /** @type {Query<{leases: Leases, queues: Queues}>} */
  #lists = new Query(this);

  constructor() {
    super();
    this.start = '';
    this.numbered = false;
  }

  firstUpdated() {
    this.poll(1000, async () => {
      const began = performance.now();
      if (!this.#lists.busy) await this.#lists.refresh(this.#read);
      // The lists scan all leased keys. With very many, they must not occupy a reader of the member.
      await pause(Math.min(4 * (performance.now() - began), 10_000), this.signal);
    });
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (this.hasUpdated && (changed.has('start') || changed.has('numbered'))) {
      this.#lists.load(this.#read);
    }
  }

  #read = async (/** @type {AbortSignal} */ signal) => {
    const prefix = btoa(this.start);
    const [leases, queues] = await Promise.all([
      timed('leases/list', { prefix }, signal),
      timed('locks/list', { prefix, numbered: this.numbered ? '1' : '0' }, signal),
    ]);
    return { leases: this.#steady(leases), queues };
  };

  /** Renewals reorder the list all the time, but no row may move under the user's hand. @param {Leases} leases */
  #steady(leases) {
    const shown = this.#lists.value?.leases;
    if (!shown || !this.querySelector('.table:hover, .table a:focus-visible')) return leases;
    const places = new Map(shown.rows.map((row, i) => [row.lease, i]));
    const place = (/** @type {Lease} */ row) => places.get(row.lease) ?? places.size;
    return { ...leases, rows: [...leases.rows].sort((a, b) => place(a) - place(b)) };
  }

  render() {
    return html`<div class="stack">${show(this.#lists, (lists) => this.#content(lists))}</div>`;
  }

  /** @param {{leases: Leases, queues: Queues}} lists */
  #content({ leases, queues }) {
    const times = leases.rows.flatMap((lease) => lease.remainingMs ?? []);
    const untimed = leases.rows.length > 0 && times.length === 0;
    const next = times.length ? html`<mc-countdown .until=${leases.at + Math.min(...times)}></mc-countdown>` : '–';
    return html`
      ${untimed ? notice('warn', 'Lease expiry times are unavailable', 'Only the leader tracks them, and it has not responded. Leases are sorted by ID instead.') : nothing}
      <div class="stats">
        ${stat('Leases', total(leases), leases.all ? 'In the cluster' : this.start ? `With keys ${this.start === rootFolder() ? 'in this namespace' : 'under this prefix'}` : 'With keys visible to you')}
        ${stat('Next expiry', next, 'Unless renewed')}
        ${stat('Locks and elections', total(queues), 'Currently held')}
        ${stat('Waiting', count(queues.waiting), 'Across all queues')}
      </div>
      <div class="lease-lists">
        ${card({ title: 'Locks and elections', hint: 'Longest queue first', flush: true }, this.#queues(queues))}
        ${card({ title: 'Leases', hint: 'Earliest expiry first', flush: true }, this.#leases(leases))}
      </div>
    `;
  }

  /** @param {Queues} queues */
  #queues(queues) {
    if (queues.rows.length === 0) {
      return this.#none('lock', 'locks or elections', 'They appear here when a client acquires a lock or campaigns in an election.');
    }
    const ambiguous = queues.rows.some((queue) => queue.requests.some((request) => /.\/[1-9]\d{0,17}\/[^/]+$/s.test(atob(request.key))));
    const inFilter = (/** @type {string} */ name) =>
      /.\/[1-9]\d*$/s.test(name) && name.lastIndexOf('/') + 1 < this.start.length;
    const named =
      this.numbered && ambiguous && queues.rows.some(({ name }) => inFilter(atob(name)));
    return html`<ul class="queues">
        ${repeat(queues.rows, (queue) => queue.name, (queue) => queueSummary(queue, queues.at))}
      </ul>
      ${this.#rest(queues, queues.rows.length)}
      ${named
        ? html`<p class="list-end muted">
            The number in your filter is treated as part of the lock’s name. If it is the Java
            client’s request number, remove it to see the whole queue.
          </p>`
        : nothing}
      ${ambiguous || this.numbered
        ? html`<div class="list-end">
            <label class="row check">
              <input type="checkbox" .checked=${this.numbered} @change=${() => this.dispatchEvent(new Event('numbered'))} />
              Requests come from older Java clients
            </label>
            <p class="muted">A Java client before 0.4.0 waits for the lock <code>/locks/a</code> with a key such as <code>/locks/a/7/…</code>, which otherwise appears as the holder of <code>/locks/a/7</code>.</p>
          </div>`
        : nothing}`;
  }

  /** @param {Leases} leases */
  #leases(leases) {
    if (leases.rows.length === 0) return this.#none('lease', 'leases', 'Keys attached to a lease are deleted when its owner stops renewing it.');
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

  /** @param {'lock' | 'lease'} symbol @param {string} things @param {string} introduction */
  #none(symbol, things, introduction) {
    const visible = session.root ? '' : ' visible to you';
    return this.start
      ? empty('search', `No matching ${things}`, `None${visible} has a key ${this.start === rootFolder() ? 'in this namespace' : 'with this prefix'}.`)
      : empty(symbol, `No ${things}${visible}`, introduction);
  }

  /** @param {Listing} listing @param {number} shown */
  #rest(listing, shown) {
    if (listing.total <= shown && !listing.incomplete) return nothing;
    const among = listing.incomplete ? `of the first ${count(listing.total)} found; there may be more` : `of ${count(listing.total)}`;
    return html`<p class="list-end muted">Showing ${count(shown)} ${among}. Enter a key prefix to filter the list.</p>`;
  }
}

customElements.define('mc-lease-lists', LeaseLists);

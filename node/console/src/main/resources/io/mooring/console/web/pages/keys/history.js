import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { size } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { href } from '../../lib/router.js';
import { icon } from '../../ui/icons.js';
import { badge, segmented } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { write } from '../../ui/write.js';
import { diff } from './diff.js';
import { checkDocument } from './documents.js';
import { keyView, placeOf } from './names.js';
import { read, save } from './store.js';
import { preview } from './value.js';

/**
 * A version of a key or its deletion.
 * @typedef {import('./store.js').Preview & {revision: string, deleted?: boolean, version?: string, readAt?: string}} Change
 */

const NO_BYTES = new Uint8Array();

/** One click loads about so many versions, in at most so many requests. */
const PAGE_ROWS = 20;
const PAGE_REQUESTS = 8;

/** What a change did. @param {Change} change */
export function changeBadge(change) {
  if (change.deleted) return badge('Deleted', 'bad');
  return change.version === '1' ? badge('Created', 'ok') : badge('Modified', 'info');
}

/**
 * Writes an old value as a new version, after showing what that changes. Returns whether it has.
 * As `mooring revert`, it skips a key with a lease, or a dead instance or lock would return for good.
 * @param {string} key
 * @param {import('./store.js').Entry} old
 */
export function restore(key, old) {
  return write('Not restored', async () => {
    const current = await read(key, {});
    if (old.lease !== '0' || (current && current.lease !== '0')) {
      throw new Error('A key with a lease is managed by the client that owns the lease.');
    }
    await checkDocument(key, old.value);
    const effect = current
      ? 'The current value remains in the history until the next compaction.'
      : 'The key will be recreated.';
    const body = html`<div class="stack">
      <p>${keyView(key, 200)} will be restored to its value at revision ${old.modified}. ${effect}</p>
      ${diff(current?.value ?? NO_BYTES, old.value)}
    </div>`;
    return {
      question: { title: 'Restore this value?', body, action: 'Restore' },
      send: async () => {
        const { done } = await save(key, old.value, current);
        if (!done) throw new Error('This key was just modified by another client.');
        return 'Restored';
      },
    };
  });
}

/** The versions of a key, newest first. `entry` is the present one. */
class History extends Element {
  static properties = {
    key: { attribute: false },
    entry: { attribute: false },
    writable: { attribute: false },
    next: { state: true },
    open: { state: true },
    against: { state: true },
  };

  /** @type {Query<Change[]>} */
  #rows = new Query(this);
  /** @type {Query<{entry: import('./store.js').Entry | null, view: unknown}>} */
  #comparison = new Query(this);
  #oldest = '1';
  /** The open row. It stays on the page when newer versions push it off the list. @type {Change | undefined} */
  #opened;

  constructor() {
    super();
    this.key = '';
    /** @type {import('./store.js').Entry | null} */
    this.entry = null;
    this.writable = false;
    /** The revision at which the search for older versions continues; empty at the end. */
    this.next = '';
    /** The revision whose difference is shown; null until the first is chosen. @type {string | null} */
    this.open = null;
    this.against = 'previous';
  }

  /** @param {import('lit').PropertyValues} changed */
  updated(changed) {
    const shown = this.#rows.value?.length ?? 0;
    if (changed.has('entry')) this.#load([], '0', Math.max(PAGE_ROWS, shown));
  }

  /** @param {Change[]} known @param {string} start @param {number} wanted */
  #load(known, start, wanted) {
    this.#rows.refresh(async (signal) => {
      let rows = known;
      for (let from = start, requests = 0; from && rows.length < wanted && requests < PAGE_REQUESTS; requests++) {
        const page = await post('keys/history', { key: btoa(this.key), from }, { signal });
        this.#rows.set((rows = [...rows, ...page.rows]));
        this.next = from = page.next ?? '';
        this.#oldest = page.oldest;
        if (this.open === null) this.#compare(rows.find((row) => !row.deleted)?.revision ?? null);
        else if (requests === 0 && this.against === 'present') this.#compare(this.open);
      }
      return rows;
    });
  }

  /** @param {string | null} revision */
  #compare(revision) {
    if (revision !== this.open) Object.assign(this.#comparison, { value: undefined, error: null });
    this.open = revision;
    const row = (this.#opened = [this.#opened, ...(this.#rows.value ?? [])].find((one) => one?.revision === revision));
    if (!row) return;
    this.#comparison.load(async (signal) => {
      const earlier = String(BigInt(row.revision) - 1n);
      const compacted = row.version !== '1' && BigInt(earlier) < BigInt(this.#oldest);
      const entry = await read(this.key, { revision: row.readAt, signal });
      const value = entry?.value ?? NO_BYTES;
      if (this.against === 'present') {
        return { entry, view: diff(value, this.entry?.value ?? NO_BYTES) };
      }
      if (compacted) {
        const note = html`<p class="muted">The previous version has been compacted.</p>`;
        return { entry, view: html`${note}<mc-value .bytes=${value}></mc-value>` };
      }
      const before = row.version === '1' ? null : await read(this.key, { revision: earlier, signal });
      return { entry, view: diff(before?.value ?? NO_BYTES, value) };
    });
  }

  render() {
    return show(this.#rows, (rows) => this.#list(rows));
  }

  /** @param {Change[]} rows */
  #list(rows) {
    const opened = this.#opened;
    const older = opened && BigInt(opened.revision) <= BigInt(this.next) && !rows.some((row) => row.revision === opened.revision);
    return html`<ol class="history" aria-label="Versions">
      ${repeat(
        [...rows, null, ...(older ? [opened] : [])],
        (row) => row?.revision,
        (row) => (row ? this.#row(row) : this.#end(rows)),
      )}
    </ol>`;
  }

  /** @param {Change[]} rows */
  #end(rows) {
    return html`<li class="history-end muted">
      ${this.next
        ? html`Searched back to revision ${BigInt(this.next) + 1n}.
            <button class="small" ?disabled=${this.#rows.busy} @click=${() => this.#load(rows, this.next, rows.length + PAGE_ROWS)}>
              Load older versions
            </button>`
        : this.#oldest === '1'
          ? rows.length > 0
            ? 'No older versions.'
            : 'This key has never existed.'
          : `History before revision ${this.#oldest} has been compacted.`}
    </li>`;
  }

  /** @param {Change} row */
  #row(row) {
    const title = html`<span class="num">Revision ${row.revision}</span>${changeBadge(row)}`;
    if (row.deleted) return html`<li class="deleted"><div class="history-head">${title}</div></li>`;
    const open = row.revision === this.open;
    const present = row.revision === this.entry?.modified;
    return html`<li class=${present ? 'present' : ''}>
      <button class="history-head" aria-expanded=${open} @click=${() => this.#compare(open ? '' : row.revision)}>
        ${title}${present ? badge('Current', 'accent') : nothing}${preview(row)}
        <span class="muted num">${size(row.size ?? 0)}</span>${icon(open ? 'chevron-down' : 'chevron-right')}
      </button>
      ${open ? this.#details(row, present) : nothing}
    </li>`;
  }

  /** @param {Change} row @param {boolean} present */
  #details(row, present) {
    const old = this.#comparison.value?.entry;
    /** @type {[string, string][]} */
    const sides = [
      ['previous', 'Compare with previous'],
      ['present', 'Compare with current'],
    ];
    return html`<div class="stack history-details">
      <div class="spread">
        ${segmented('Comparison', sides, this.against, (against) => {
          this.against = against;
          this.#compare(this.open);
        })}
        <div class="row">
          <a href=${href('keys', placeOf('key', this.key, row.readAt))}>Open this version</a>
          ${old && this.writable && !present
            ? html`<button class="small" @click=${() => restore(this.key, old)}>${icon('history')} Restore</button>`
            : nothing}
        </div>
      </div>
      ${show(this.#comparison, ({ view }) => view)}
    </div>`;
  }
}

customElements.define('mc-history', History);

import { html, nothing } from 'lit';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { count, plural, size } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { session } from '../../lib/session.js';
import { empty, notice, table } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { keyLink } from './names.js';
import { preview } from './value.js';

/** @typedef {import('./store.js').Preview & {key: string, revision: string}} Row */
/** @typedef {{rows: Row[], next: string | null, scanned: number}} Found */

const PAGE_ROWS = 100;

/** A list that takes a scan of more keys than this is refreshed only on request. */
const MAX_FOLLOWED_KEYS = 1000;

/** @type {Found} */
const START = { rows: [], next: '', scanned: 0 };

/** The keys below `folder` at `revision`; with a `text`, those that contain it. */
export class KeyList extends Element {
  static properties = {
    folder: { attribute: false },
    revision: { attribute: false },
    text: { attribute: false },
    inValues: { attribute: false },
    changed: { attribute: false },
    partial: { attribute: false },
  };

  /** @type {Query<Found>} */
  #found = new Query(this);
  #wantedRows = PAGE_ROWS;
  /** The value of `changed` when the first of the listed rows were read. */
  #scannedAt = 0;

  constructor() {
    super();
    this.folder = '';
    this.revision = '';
    this.text = '';
    this.inValues = false;
    this.changed = 0;
    /** Whether the folder may have keys that the user cannot read. */
    this.partial = !session.root;
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('text') || changed.has('inValues')) this.#found.value = undefined;
    if (['revision', 'text', 'inValues'].some((name) => changed.has(name))) {
      this.#wantedRows = PAGE_ROWS;
      this.#found.load((signal) => this.#scan(START, signal));
    } else if (this.#outdated && this.#followed && !this.#found.busy && !this.#found.error) {
      this.#refresh();
    }
  }

  /**
   * Returns whether a change can alter the results of the search.
   * @param {import('./store.js').Preview & {key: string}} change
   */
  isAffectedBy({ key, preview: start = '', size: length = 0 }) {
    const contains = (/** @type {string} */ bytes) => bytes.toLowerCase().includes(this.text.toLowerCase());
    const [name, value] = [atob(key), atob(start)];
    const mayBeListed = this.#found.busy || this.#found.value?.rows.some((row) => row.key === name);
    return contains(name) || (this.inValues && (mayBeListed || value.length < length || contains(value)));
  }

  get #outdated() {
    return this.#scannedAt !== this.changed;
  }

  get #followed() {
    return (this.#found.value?.scanned ?? 0) <= MAX_FOLLOWED_KEYS;
  }

  #refresh() {
    this.#found.refresh((signal) => this.#scan(START, signal));
    this.requestUpdate();
  }

  /** @param {Found} found */
  #showMore(found) {
    this.#wantedRows = found.rows.length + PAGE_ROWS;
    this.#found.refresh((signal) => this.#scan(found, signal));
  }

  /** @param {Found} start @param {AbortSignal} signal */
  async #scan(start, signal) {
    const scannedAt = start === START ? this.changed : this.#scannedAt;
    const query = {
      prefix: btoa(this.folder),
      text: btoa(this.text),
      values: this.inValues ? '1' : '0',
      revision: this.revision || '0',
    };
    // A refresh replaces the list only when it is complete, so that the list does not jump.
    const progressive = start !== START || !this.#found.value;
    let found = start;
    while (found.next !== null && found.rows.length < this.#wantedRows) {
      const page = await post('keys/search', { ...query, from: found.next }, { signal });
      const rows = [...found.rows, ...page.rows.map((/** @type {Row} */ row) => ({ ...row, key: atob(row.key) }))];
      found = { rows, next: page.next ?? null, scanned: found.scanned + page.scanned };
      if (progressive) {
        this.#scannedAt = scannedAt;
        this.#found.set(found);
      }
    }
    this.#scannedAt = scannedAt;
    return found;
  }

  render() {
    return show(this.#found, (found) => html`${this.#outdatedNotice()}${this.#list(found)}`);
  }

  #outdatedNotice() {
    if (!this.#outdated || this.#followed) return nothing;
    const { busy } = this.#found;
    const refresh = html`<button class="small" ?disabled=${busy} @click=${this.#refresh}>
      Refresh
    </button>`;
    const title = 'Out of date: keys may have changed since this list was loaded';
    return html`<div class="stale">${notice('warn', title, refresh)}</div>`;
  }

  /** @param {Found} found */
  #list(found) {
    if (found.rows.length === 0 && found.next === null) {
      return this.text
        ? empty('search', 'No matching keys', `Searched ${plural(found.scanned, 'key')}${this.inValues ? ' and their values' : ' by name'}.`)
        : this.partial
          ? empty('lock', 'No keys visible to you', `This prefix may contain keys that user ${session.user} does not have permission to read.`)
          : empty('key', this.revision ? `No keys at revision ${this.revision}` : 'No keys found');
    }
    const searching = this.text && found.next !== null &&
      found.rows.length < this.#wantedRows && this.#found.busy;
    return html`<div class="key-list">
        ${table({
          label: this.text ? 'Matching keys' : 'Keys',
          columns: [
            { title: 'Key', cell: (/** @type {Row} */ row) => keyLink(row.key, { revision: this.revision, below: this.folder }) },
            { title: 'Value', cell: preview, wide: true },
            { title: 'Size', cell: (/** @type {Row} */ row) => size(row.size ?? 0), numeric: true, optional: true },
            { title: 'Revision', cell: (/** @type {Row} */ row) => row.revision, numeric: true, optional: true },
          ],
          rows: found.rows,
          key: (/** @type {Row} */ row) => row.key,
        })}
      </div>
      ${this.text || found.next !== null
        ? html`<div class="spread list-end">
            <span class="muted" role="status">
              ${this.text
                ? `${searching ? 'Searching: ' : ''}${count(found.rows.length)} found in ${plural(found.scanned, 'key')}`
                : `Showing the first ${count(found.rows.length)}`}
            </span>
            ${found.next === null || searching ? nothing : html`<button class="small" @click=${() => this.#showMore(found)}>Show more</button>`}
          </div>`
        : nothing}`;
  }
}

customElements.define('mc-key-list', KeyList);

import { html, nothing } from 'lit';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { count, plural, size } from '../../lib/format.js';
import { empty, failure, loading, table } from '../../ui/parts.js';
import { keyLink } from './names.js';
import { Latest } from './store.js';
import { preview } from './value.js';

/** @typedef {import('./store.js').Preview & {key: string, revision: string}} Row */
/** @typedef {{rows: Row[], next: string | null, scanned: number}} Found */

const PAGE_ROWS = 100;

/** @type {Found} */
const START = { rows: [], next: '', scanned: 0 };

/** The keys below `folder` at `revision`; with a `text`, those that contain it. */
class KeyList extends Element {
  static properties = {
    folder: { attribute: false },
    revision: { attribute: false },
    text: { attribute: false },
    inValues: { attribute: false },
    changed: { attribute: false },
    found: { state: true },
    error: { state: true },
  };

  #scanning = new Latest();
  #extended = false;

  constructor() {
    super();
    this.folder = '';
    this.revision = '';
    this.text = '';
    this.inValues = false;
    this.changed = 0;
    /** @type {Found | null} */
    this.found = null;
    /** @type {unknown} */
    this.error = null;
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('text') || changed.has('inValues')) this.found = null;
    if (['revision', 'text', 'inValues'].some((name) => changed.has(name))) this.#scan(START);
    else if (changed.has('changed')) this.#follow();
  }

  /** A search may scan all keys, and a long list takes many requests: neither follows each change. */
  #follow() {
    if (!this.#scanning.busy && (this.error || !(this.text || this.#extended))) this.#scan(START);
  }

  /** @param {Found} start */
  async #scan(start) {
    const { changed } = this;
    this.#extended = start !== START;
    const query = {
      prefix: btoa(this.folder),
      text: btoa(this.text),
      values: this.inValues ? '1' : '0',
      revision: this.revision || '0',
    };
    await this.#scanning.run(
      this.signal,
      async (signal) => {
        for (let found = start; found.next !== null && found.rows.length < start.rows.length + PAGE_ROWS; ) {
          const page = await post('keys/search', { ...query, from: found.next }, { signal });
          const rows = [...found.rows, ...page.rows.map((/** @type {Row} */ row) => ({ ...row, key: atob(row.key) }))];
          this.found = found = { rows, next: page.next ?? null, scanned: found.scanned + page.scanned };
          this.error = null;
        }
      },
      (error) => (this.error = error),
    );
    if (changed !== this.changed) this.#follow();
    this.requestUpdate();
  }

  render() {
    const { found } = this;
    if (this.error) return html`<div class="place-body">${failure(this.error)}</div>`;
    if (!found) return loading();
    if (found.rows.length === 0 && found.next === null) {
      return this.text
        ? empty('search', 'No matching keys', `Searched ${plural(found.scanned, 'key')}${this.inValues ? ' and their values' : ' by name'}.`)
        : empty('key', this.revision ? `No keys at revision ${this.revision}` : 'No keys found', 'Only keys that you have permission to read are listed.');
    }
    const searching = this.text && this.#scanning.busy;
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
            ${found.next === null || searching ? nothing : html`<button class="small" @click=${() => this.#scan(found)}>Show more</button>`}
          </div>`
        : nothing}`;
  }
}

customElements.define('mc-key-list', KeyList);

import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { clock } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { icon } from '../../ui/icons.js';
import { card } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { changeBadge } from './history.js';
import { keyLink } from './names.js';
import { preview } from './value.js';

/**
 * @typedef {import('./history.js').Change & {key: string, seen: number}} Row
 *   `seen` is when it arrived here; 0 if that is not close to when it happened
 */

/** @typedef {{gap: true}} Gap stands for changes that could not be listed */

/** Changes that arrive after a longer interval, such as a pause, get no time. */
const MAX_DELAY_MS = 5000;
const MAX_ROWS = 100;

/** The changes below `folder`, as they happen. */
class Changes extends Element {
  static properties = {
    folder: { attribute: false },
    paused: { state: true },
  };

  #after = '0';
  /** @type {Query<(Row | Gap)[]>} */
  #rows = new Query(this);

  constructor() {
    super();
    this.folder = '';
    this.paused = false;
  }

  firstUpdated() {
    this.poll(500, () => this.paused || this.#rows.refresh(this.#follow));
  }

  #follow = async (/** @type {AbortSignal} */ signal) => {
    const query = { prefix: btoa(this.folder), after: this.#after };
    const page = await post('keys/changes', query, { signal });
    const seen = Date.now() - this.#rows.readAt < MAX_DELAY_MS ? Date.now() : 0;
    const fresh = page.rows.map((/** @type {Row} */ row) => ({ ...row, key: atob(row.key), seen }));
    const historyLost = BigInt(page.revision) < BigInt(this.#after);
    const older = historyLost ? [] : (this.#rows.value ?? []);
    const marked = fresh.length === 0 && older.length > 0 && 'gap' in older[0];
    const gap = page.gap && !marked ? [{ gap: true }] : [];
    this.#after = page.revision;
    return [...fresh, ...gap, ...older].slice(0, MAX_ROWS);
  };

  render() {
    const actions = html`<button class="small" @click=${() => (this.paused = !this.paused)}>
      ${icon(this.paused ? 'play' : 'pause')} ${this.paused ? 'Resume' : 'Pause'}
    </button>`;
    const hint = this.paused ? 'Paused' : 'Newest first';
    const body = show(this.#rows, (rows) => this.#list(rows));
    return card({ title: 'Live changes', hint, actions, flush: true }, body);
  }

  /** @param {(Row | Gap)[]} rows */
  #list(rows) {
    if (rows.length === 0) return html`<p class="list-end muted">No recent changes. New changes appear here automatically.</p>`;
    return html`<ol class="changes" aria-label="Changes" tabindex="0">
      ${repeat(
        rows,
        (row) => ('gap' in row ? row : `${row.revision} ${row.key}`),
        (row) =>
          'gap' in row
            ? html`<li class="changes-gap muted">Some changes may have been skipped</li>`
            : html`<li class=${row.seen ? 'fresh' : ''}>
                ${changeBadge(row)} ${keyLink(row.key, { below: this.folder })}
                <span class="changes-value">${row.deleted ? nothing : preview(row)}</span>
                <span class="muted num">${row.seen ? `${clock(row.seen)} · ` : ''}revision ${row.revision}</span>
              </li>`,
      )}
    </ol>`;
  }
}

customElements.define('mc-changes', Changes);

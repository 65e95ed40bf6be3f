import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { clock } from '../../lib/format.js';
import { icon } from '../../ui/icons.js';
import { card, failure, loading } from '../../ui/parts.js';
import { changeBadge } from './history.js';
import { keyLink } from './names.js';
import { preview } from './value.js';

/**
 * @typedef {import('./history.js').Change & {key: string, seen: number, afterGap: boolean}} Row
 *   `seen` is when it arrived here; 0 for changes from before the page was opened
 */

const MAX_ROWS = 100;

/** The changes below `folder`, as they happen. */
class Changes extends Element {
  static properties = {
    folder: { attribute: false },
    rows: { state: true },
    paused: { state: true },
    error: { state: true },
  };

  #after = '0';

  constructor() {
    super();
    this.folder = '';
    /** @type {Row[] | null} */
    this.rows = null;
    this.paused = false;
    /** @type {unknown} */
    this.error = null;
  }

  firstUpdated() {
    this.poll(500, async () => {
      if (this.paused) return;
      try {
        await this.#follow();
        this.error = null;
      } catch (error) {
        this.error = error;
      }
    });
  }

  async #follow() {
    const page = await post('keys/changes', { prefix: btoa(this.folder), after: this.#after }, { signal: this.signal });
    const seen = this.rows ? Date.now() : 0;
    /** @type {Row[]} */
    const fresh = page.rows.map((/** @type {Row} */ row, /** @type {number} */ i) => ({
      ...row,
      key: atob(row.key),
      seen,
      afterGap: page.gap && i === page.rows.length - 1,
    }));
    if (BigInt(page.revision) < BigInt(this.#after)) this.rows = []; // they are of a lost history
    this.#after = page.revision;
    if (fresh.length > 0 || !this.rows) this.rows = [...fresh, ...(this.rows ?? [])].slice(0, MAX_ROWS);
  }

  render() {
    const actions = html`<button class="small" @click=${() => (this.paused = !this.paused)}>
      ${icon(this.paused ? 'play' : 'pause')} ${this.paused ? 'Resume' : 'Pause'}
    </button>`;
    return card({ title: 'Live changes', hint: this.paused ? 'Paused' : 'Newest first', actions, flush: true }, this.#body());
  }

  #body() {
    if (!this.rows) return this.error ? failure(this.error) : loading();
    if (this.rows.length === 0) return html`<p class="list-end muted">No recent changes. New changes appear here automatically.</p>`;
    return html`<ol class="changes" aria-label="Changes" tabindex="0">
      ${repeat(
        this.rows,
        (row) => `${row.revision} ${row.key}`,
        (row) =>
          html`<li class=${row.seen ? 'fresh' : ''}>
              ${changeBadge(row)} ${keyLink(row.key, { below: this.folder })}
              <span class="changes-value">${row.deleted ? nothing : preview(row)}</span>
              <span class="muted num">${row.seen ? `${clock(row.seen)} · ` : ''}revision ${row.revision}</span>
            </li>
            ${row.afterGap ? html`<li class="changes-gap muted">Some changes were skipped</li>` : nothing}`,
      )}
    </ol>`;
  }
}

customElements.define('mc-changes', Changes);

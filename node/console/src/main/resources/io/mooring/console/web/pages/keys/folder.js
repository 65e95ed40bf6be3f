import { html, nothing } from 'lit';
import { explain, post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { plural } from '../../lib/format.js';
import { confirm } from '../../ui/dialog.js';
import { icon } from '../../ui/icons.js';
import { toast } from '../../ui/toast.js';
import './changes.js';
import './list.js';
import { breadcrumbs, keyView } from './names.js';
import { Latest, removeAll } from './store.js';

/** @typedef {{count: number, readable: boolean, writable: boolean}} Summary */

/** A prefix at `revision`, or at present with its live changes. */
class Folder extends Element {
  static properties = {
    folder: { attribute: false },
    revision: { attribute: false },
    changed: { attribute: false },
    summary: { state: true },
  };

  #counting = new Latest();

  constructor() {
    super();
    this.folder = '';
    this.revision = '';
    this.changed = 0;
    /** @type {Summary | null} */
    this.summary = null;
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('revision') || (changed.has('changed') && !this.#counting.busy)) this.#count();
  }

  async #count() {
    const { changed } = this;
    await this.#counting.run(
      this.signal,
      async (signal) => void (this.summary = await this.#summarize(signal)),
      () => (this.summary = null), // the list says what is wrong
    );
    if (changed !== this.changed && !this.#counting.busy) this.#count();
  }

  /** @param {AbortSignal} signal @returns {Promise<Summary>} */
  #summarize(signal) {
    return post('keys/summary', { prefix: btoa(this.folder), revision: this.revision || '0' }, { signal });
  }

  render() {
    const { folder: prefix, revision, summary } = this;
    const deletable = prefix && !revision && summary?.writable && (summary.count > 0 || !summary.readable);
    return html`<div class="stack">
      <section class="card" aria-labelledby="folder-name">
        <header class="place">
          <h2 id="folder-name" class=${prefix ? 'mono path' : ''}>${prefix ? breadcrumbs(prefix, revision) : 'All keys'}</h2>
          <span class="muted place-count">${summary ? `${plural(summary.count, 'key')}${summary.readable ? '' : ' visible to you'}` : ''}</span>
          <div class="row place-actions">
            ${deletable ? html`<button class="small" @click=${this.#delete}>${icon('trash')} Delete all</button>` : nothing}
          </div>
        </header>
        <mc-key-list .folder=${prefix} .revision=${revision} .changed=${this.changed}></mc-key-list>
      </section>
      ${revision ? nothing : html`<mc-changes .folder=${prefix}></mc-changes>`}
    </div>`;
  }

  async #delete() {
    try {
      const { count, readable } = await this.#summarize(this.signal);
      const body = html`This will delete all keys with the prefix ${keyView(this.folder, 200)}: currently
        ${plural(count, 'key')}${readable ? '' : ', plus any that you do not have permission to read'}.`;
      const action = readable ? `Delete ${plural(count, 'key')}` : 'Delete all';
      if (await confirm({ title: 'Delete this prefix?', body, action, danger: true })) {
        toast(`Deleted ${plural(await removeAll(this.folder), 'key')}`, 'ok');
      }
    } catch (error) {
      toast(`Could not delete the keys. ${explain(error)}`, 'bad');
    }
  }
}

customElements.define('mc-folder', Folder);

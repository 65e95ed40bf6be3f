import { html, nothing } from 'lit';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { plural } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { NAMESPACES } from '../../lib/router.js';
import { session } from '../../lib/session.js';
import { icon } from '../../ui/icons.js';
import { write } from '../../ui/write.js';
import './changes.js';
import './list.js';
import { breadcrumbs, keyView, rootFolder } from './names.js';
import { removeAll } from './store.js';
import './usage.js';

/** @typedef {{count: number, readable: boolean, writable: boolean, revision: string}} Summary */

/** A prefix at `revision`, or at present with its live changes. */
class Folder extends Element {
  static properties = {
    folder: { attribute: false },
    revision: { attribute: false },
    changed: { attribute: false },
  };

  /** @type {Query<Summary>} */
  #summary = new Query(this);

  constructor() {
    super();
    this.folder = '';
    this.revision = '';
    this.changed = 0;
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('revision')) this.#summary.load(this.#summarize);
    else if (changed.has('changed')) this.#summary.refresh(this.#summarize);
  }

  /** @type {(signal: AbortSignal) => Promise<Summary>} */
  #summarize = (signal) =>
    post('keys/summary', { prefix: btoa(this.folder), revision: this.revision || '0' }, { signal });

  render() {
    const { folder: prefix, revision } = this;
    const summary = this.#summary.error ? undefined : this.#summary.value;
    const deletable = prefix !== rootFolder() && !revision && summary?.writable && (summary.count > 0 || !summary.readable);
    return html`<div class="stack">
      <section class="card" aria-labelledby="folder-name">
        <header class="place">
          <h2 id="folder-name" class=${prefix ? 'mono path' : ''}>${prefix ? breadcrumbs(prefix, revision) : 'All keys'}</h2>
          <span class="muted place-count">${summary ? `${plural(summary.count, 'key')}${summary.readable ? '' : ' visible to you'}` : ''}</span>
          <div class="row place-actions">
            ${deletable ? html`<button class="small" @click=${this.#delete}>${icon('trash')} Delete all</button>` : nothing}
          </div>
        </header>
        <mc-key-list .folder=${prefix} .revision=${revision} .changed=${this.changed} .partial=${!(summary?.readable ?? session.root)}></mc-key-list>
      </section>
      ${revision ? nothing : html`<mc-key-usage .folder=${prefix}></mc-key-usage><mc-changes .folder=${prefix}></mc-changes>`}
    </div>`;
  }

  #delete() {
    write('Not deleted', async () => {
      const { count, readable, revision } = await this.#summarize(this.signal);
      const foreign = NAMESPACES.startsWith(this.folder)
        ? (await post('keys/summary', { prefix: btoa(NAMESPACES), revision }, { signal: this.signal })).count
        : 0;
      const body = html`This will delete all keys with the prefix ${keyView(this.folder, 200)}: currently
        ${plural(count, 'key')}${readable ? '' : ', plus any that you do not have permission to read'}.
        ${foreign ? html`<strong>This includes every other namespace (${plural(foreign, 'key')}).</strong>` : nothing}`;
      const action = readable ? `Delete ${plural(count, 'key')}` : 'Delete all';
      return {
        question: { title: 'Delete this prefix?', body, action, danger: true },
        send: async () => {
          // A condition on the prefix requires permission to read it.
          const deleted = await removeAll(this.folder, readable ? revision : null);
          return deleted ? `Deleted ${plural(deleted, 'key')}` : 'No keys are left in this prefix';
        },
      };
    });
  }
}

customElements.define('mc-folder', Folder);

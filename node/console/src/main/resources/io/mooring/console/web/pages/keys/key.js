import { html, nothing } from 'lit';
import { explain, post } from '../../lib/api.js';
import { hexId } from '../../lib/bytes.js';
import { Element } from '../../lib/element.js';
import { count, size } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { href, navigate } from '../../lib/router.js';
import { icon } from '../../ui/icons.js';
import { copyButton, empty, segmented } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { write } from '../../ui/write.js';
import { checkDocument } from './documents.js';
import { hasDraft } from './editor.js';
import { restore } from './history.js';
import { breadcrumbs, folderOf, keyView, placeOf, typed } from './names.js';
import { read, remove, removeAnyVersion } from './store.js';
import './value.js';

/** @type {[string, string][]} */
const TABS = [
  ['value', 'Value'],
  ['history', 'History'],
];

/** One key at `revision`, or at present; `changed` moves when it should be read again. */
class Key extends Element {
  static properties = {
    key: { attribute: false },
    revision: { attribute: false },
    tab: { attribute: false },
    changed: { attribute: false },
    editing: { state: true },
  };

  /** @type {Query<import('./store.js').Entry | null>} */
  #entry = new Query(this);
  #writable = false;

  constructor() {
    super();
    this.key = '';
    this.revision = '';
    this.tab = 'value';
    this.changed = 0;
    this.editing = false;
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('revision')) this.editing = !this.revision && hasDraft(this.key);
    if (changed.has('revision')) this.#entry.load(this.#read);
    else if (changed.has('changed')) this.#entry.refresh(this.#read);
  }

  #read = async (/** @type {AbortSignal} */ signal) => {
    const { key, revision } = this;
    const known = this.#entry.value;
    // A value may be large, so it is read again only if its revision has moved.
    const keysOnly = known !== undefined;
    const [head, may] = await Promise.all([
      read(key, { revision, keysOnly, signal }),
      post('keys/summary', { key: btoa(key) }, { signal }),
    ]);
    this.#writable = may.writable;
    if (!keysOnly || !head) return head;
    return head.modified === known?.modified ? known : read(key, { revision, signal });
  };

  render() {
    const entry = this.#entry.value;
    return html`<section class="card key-card" aria-labelledby="key-name">
      <header class="place">
        <h2 id="key-name" class="mono path">${breadcrumbs(this.key, this.revision)}</h2>
        ${copyButton(typed(this.key), 'Copy key')}
        <div class="row place-actions">${entry && !this.editing ? this.#actions(entry) : nothing}</div>
      </header>
      ${show(
        this.#entry,
        (entry) =>
          html`${entry ? this.#facts(entry) : nothing}
            ${this.revision || this.editing ? nothing : this.#tabs()}
            <div class="place-body">${this.#body(entry)}</div>`,
      )}
    </section>`;
  }

  /** @param {import('./store.js').Entry} entry */
  #actions(entry) {
    const download = html`<button class="small" @click=${() => this.#download(entry)}>${icon('download')} Download</button>`;
    if (!this.#writable) return html`<span class="muted">Read-only</span>${download}`;
    if (this.revision) {
      return html`${download}<button class="small primary" @click=${() => this.#restore(entry)}>${icon('history')} Restore</button>`;
    }
    return html`${download}
      <button class="small" @click=${() => this.#delete(entry)}>${icon('trash')} Delete</button>
      <button class="small primary" data-edit @click=${() => (this.editing = true)}>${icon('edit')} Edit</button>`;
  }

  /** @param {import('./store.js').Entry} entry */
  #facts({ value, version, modified, created, lease }) {
    const id = lease === '0' ? '' : hexId(lease);
    return html`<dl class="place-facts">
      <div><dt>Size</dt><dd>${size(value.length)}</dd></div>
      <div><dt>Version</dt><dd>${count(Number(version))}</dd></div>
      <div><dt>Modified at revision</dt><dd>${modified}</dd></div>
      <div><dt>Created at revision</dt><dd>${created}</dd></div>
      <div><dt>Lease</dt><dd>${id ? html`<a class="mono" href=${href('leases', { lease: id })}>${id}</a>` : 'None'}</dd></div>
    </dl>`;
  }

  #tabs() {
    const show = (/** @type {string} */ tab) =>
      navigate('keys', { ...placeOf('key', this.key), tab: tab === 'value' ? null : tab }, { replace: true });
    return html`<div class="place-tabs">${segmented('View', TABS, this.tab, show)}</div>`;
  }

  /** @param {import('./store.js').Entry | null} entry */
  #body(entry) {
    const { key } = this;
    if (this.editing) {
      return html`<mc-editor .key=${key} .entry=${entry} @saved=${this.#saved}
        @close=${this.#edited}></mc-editor>`;
    }
    if (this.tab === 'history' && !this.revision) {
      return html`<mc-history .key=${key} .entry=${entry} .writable=${this.#writable}></mc-history>`;
    }
    if (entry) return html`<mc-value .bytes=${entry.value}></mc-value>`;
    const title = this.revision ? `This key did not exist at revision ${this.revision}` : 'This key does not exist';
    const history = href('keys', { ...placeOf('key', key), tab: 'history' });
    const below = href('keys', placeOf('prefix', key, this.revision));
    const ways = html`<p>View its <a href=${history}>history</a>, or the <a href=${below}>keys with this prefix</a>.</p>`;
    return empty('key', title, ways);
  }

  /** @param {CustomEvent<import('./store.js').Entry>} event */
  #saved({ detail }) {
    this.#entry.set(detail);
    this.#entry.refresh(this.#read);
  }

  async #edited() {
    this.editing = false;
    await this.updateComplete;
    /** @type {HTMLElement | null} */ (this.querySelector('[data-edit]'))?.focus();
  }

  /** @param {import('./store.js').Entry} entry */
  async #restore(entry) {
    const restored = await restore(this.key, entry);
    if (restored && this.isConnected) navigate('keys', placeOf('key', this.key));
  }

  /** @param {import('./store.js').Entry} entry */
  async #delete(entry) {
    const { key } = this;
    const outcome = (/** @type {boolean} */ deleted) => (deleted ? 'Deleted' : 'The key no longer exists');
    let modified = false;
    await write('Not deleted', async () => {
      const body = html`This will delete ${keyView(key, 200)}. ${await describeUndo(key, entry)}`;
      return {
        question: { title: 'Delete this key?', body, action: 'Delete', danger: true },
        send: async () => {
          const { done, current } = await remove(key, entry);
          modified = !done && current !== null;
          return modified ? undefined : outcome(done);
        },
      };
    });
    if (modified) {
      const body = html`Another client has just modified ${keyView(key, 200)}. If you delete it anyway,
        you may not be able to restore its latest value, and that client may recreate it.`;
      await write('Not deleted', () => ({
        question: { title: 'Not deleted: this key was modified', body, action: 'Delete anyway', danger: true },
        send: async () => outcome(await removeAnyVersion(key)),
      }));
    }
    this.#entry.refresh(this.#read);
  }

  /** @param {import('./store.js').Entry} entry */
  #download(entry) {
    const link = document.createElement('a');
    link.href = URL.createObjectURL(new Blob([entry.value.slice()], { type: 'application/octet-stream' }));
    link.download = typed(this.key.slice(folderOf(this.key).length)) || 'value';
    link.click();
    URL.revokeObjectURL(link.href);
  }
}

/**
 * Says whether `restore` would accept a version after its key is deleted.
 * @param {string} key
 * @param {import('./store.js').Entry} entry
 */
async function describeUndo(key, { lease, value }) {
  if (lease !== '0') return 'This cannot be undone, because a key with a lease cannot be restored.';
  try {
    await checkDocument(key, value);
    return 'You can restore it from its history until the next compaction.';
  } catch (error) {
    return `This cannot be undone in the console, which restores a document only after validating it. ${explain(error)}`;
  }
}

customElements.define('mc-key', Key);

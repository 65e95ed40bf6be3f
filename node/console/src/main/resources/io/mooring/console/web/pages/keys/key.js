import { html, nothing } from 'lit';
import { explain, post } from '../../lib/api.js';
import { hexId } from '../../lib/bytes.js';
import { Element } from '../../lib/element.js';
import { count, size } from '../../lib/format.js';
import { href, navigate } from '../../lib/router.js';
import { confirm } from '../../ui/dialog.js';
import { icon } from '../../ui/icons.js';
import { copyButton, empty, failure, loading, segmented } from '../../ui/parts.js';
import { toast } from '../../ui/toast.js';
import { hasDraft } from './editor.js';
import { restore } from './history.js';
import { breadcrumbs, folderOf, keyView, placeOf, typed } from './names.js';
import { Latest, read, remove } from './store.js';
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
    entry: { state: true },
    writable: { state: true },
    error: { state: true },
    editing: { state: true },
  };

  #reading = new Latest();

  constructor() {
    super();
    this.key = '';
    this.revision = '';
    this.tab = 'value';
    this.changed = 0;
    /** Undefined until it has been read. @type {import('./store.js').Entry | null | undefined} */
    this.entry = undefined;
    this.writable = false;
    /** @type {unknown} */
    this.error = null;
    this.editing = false;
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('revision')) this.editing = !this.revision && hasDraft(this.key);
    if (changed.has('revision') || (changed.has('changed') && !this.#reading.busy)) this.#load();
  }

  async #load() {
    const { key, revision, changed } = this;
    await this.#reading.run(
      this.signal,
      async (signal) => {
        // A value may be large, so it is read again only if its revision has moved.
        const keysOnly = this.entry !== undefined;
        const [head, may] = await Promise.all([
          read(key, { revision, keysOnly, signal }),
          post('keys/summary', { key: btoa(key) }, { signal }),
        ]);
        if (!keysOnly || !head) this.entry = head;
        else if (head.modified !== this.entry?.modified) this.entry = await read(key, { revision, signal });
        this.writable = may.writable;
        this.error = null;
      },
      (error) => (this.error = error),
    );
    if (changed !== this.changed && !this.#reading.busy) this.#load();
  }

  render() {
    const { entry } = this;
    return html`<section class="card key-card" aria-labelledby="key-name">
      <header class="place">
        <h2 id="key-name" class="mono path">${breadcrumbs(this.key, this.revision)}</h2>
        ${copyButton(typed(this.key), 'Copy key')}
        <div class="row place-actions">${entry && !this.editing && !this.error ? this.#actions(entry) : nothing}</div>
      </header>
      ${entry && !this.error ? this.#facts(entry) : nothing}
      ${this.revision || this.editing || this.error ? nothing : this.#tabs()}
      <div class="place-body">${this.#body()}</div>
    </section>`;
  }

  /** @param {import('./store.js').Entry} entry */
  #actions(entry) {
    const download = html`<button class="small" @click=${() => this.#download(entry)}>${icon('download')} Download</button>`;
    if (!this.writable) return html`<span class="muted">Read-only</span>${download}`;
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

  #body() {
    const { entry, key } = this;
    if (entry === undefined || (this.error && !this.editing)) return this.error ? failure(this.error) : loading();
    if (this.editing) return html`<mc-editor .key=${key} .entry=${entry} @close=${this.#edited}></mc-editor>`;
    if (this.tab === 'history' && !this.revision) {
      return html`<mc-history .key=${key} .entry=${entry} .writable=${this.writable}></mc-history>`;
    }
    if (entry) return html`<mc-value .bytes=${entry.value}></mc-value>`;
    const title = this.revision ? `This key did not exist at revision ${this.revision}` : 'This key does not exist';
    const history = href('keys', { ...placeOf('key', key), tab: 'history' });
    const below = href('keys', placeOf('prefix', key, this.revision));
    const ways = html`<p>View its <a href=${history}>history</a>, or the <a href=${below}>keys with this prefix</a>.</p>`;
    return empty('key', title, ways);
  }

  async #edited() {
    await this.#load();
    this.editing = false;
    await this.updateComplete;
    /** @type {HTMLElement | null} */ (this.querySelector('[data-edit]'))?.focus();
  }

  /** @param {import('./store.js').Entry} entry */
  async #restore(entry) {
    if (await restore(this.key, entry)) navigate('keys', placeOf('key', this.key));
  }

  /** @param {import('./store.js').Entry} entry */
  async #delete(entry) {
    const body = html`This will delete ${keyView(this.key, 200)}. You can restore it from its history until the next compaction.`;
    if (!(await confirm({ title: 'Delete this key?', body, action: 'Delete', danger: true }))) return;
    try {
      const { done } = await remove(this.key, entry);
      toast(done ? 'Deleted' : 'Not deleted: this key was just modified by another client', done ? 'ok' : 'warn');
      await this.#load();
    } catch (error) {
      toast(`Not deleted: ${explain(error)}`, 'bad');
    }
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

customElements.define('mc-key', Key);

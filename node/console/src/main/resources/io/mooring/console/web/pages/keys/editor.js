import { html, nothing } from 'lit';
import { live } from 'lit/directives/live.js';
import { explain, post, rpc } from '../../lib/api.js';
import { equal, toBase64 } from '../../lib/bytes.js';
import { Element } from '../../lib/element.js';
import { session } from '../../lib/session.js';
import { confirm } from '../../ui/dialog.js';
import { notice, segmented } from '../../ui/parts.js';
import { toast } from '../../ui/toast.js';
import { diff } from './diff.js';
import { checkDocument } from './documents.js';
import { FORMATS, bytesOfEdited, editable, formatOf, indent, jsonProblem } from './formats.js';
import { fromTyped, keyView, typed } from './names.js';
import { save } from './store.js';

/** @typedef {import('./store.js').Entry} Entry */
/** @typedef {import('./formats.js').Format} Format */
/** @typedef {import('./formats.js').Editable & {name: string, base: Entry | null}} Draft */

/**
 * Unsaved text by user and key. It outlives its editor, so neither a click on another key nor a
 * new login loses it.
 * @type {Map<string, Draft>}
 */
const drafts = new Map();

/** @param {string} key empty for a new key */
const draftId = (key) => JSON.stringify([session.user, key]);

/** @param {string} key */
export const hasDraft = (key) => drafts.has(draftId(key));

addEventListener('beforeunload', (event) => {
  if (drafts.size > 0) event.preventDefault();
});

/**
 * Edits `key`, whose version is `entry`; without a key it creates one in `folder`. It saves only
 * over the version that the user has seen. The event `close` has the saved key, or nothing.
 */
class Editor extends Element {
  static properties = {
    key: { attribute: false },
    folder: { attribute: false },
    entry: { attribute: false },
    problem: { state: true },
    conflict: { state: true },
    busy: { state: true },
    caret: { state: true },
  };

  /** @type {Draft} */
  #draft = { format: 'text', text: '', crlf: false, name: '', base: null };

  constructor() {
    super();
    this.key = '';
    this.folder = '';
    /** @type {Entry | null} */
    this.entry = null;
    this.problem = '';
    /** @type {{theirs: Entry | null, view: unknown} | null} */
    this.conflict = null;
    this.busy = false;
    /** Where the caret is, since errors name a line and a column. */
    this.caret = '';
  }

  willUpdate() {
    if (this.hasUpdated) return;
    const value = this.entry?.value ?? new Uint8Array();
    const rest = { name: typed(this.folder), base: this.entry };
    try {
      this.#draft = drafts.get(draftId(this.key)) ?? { ...editable(value, formatOf(value)), ...rest };
    } catch (error) {
      this.#draft = { ...editable(value, 'hex'), ...rest };
      this.problem = explain(error);
    }
  }

  firstUpdated() {
    /** @type {HTMLElement | null} */ (this.querySelector('input[name=key], textarea'))?.focus();
  }

  render() {
    const { format, text, crlf, name, base } = this.#draft;
    const overtaken = this.key && !this.busy && this.entry?.modified !== base?.modified;
    return html`<form class="stack editor" @submit=${this.#submit} @keydown=${this.#shortcut}>
      ${this.key
        ? nothing
        : html`<label class="field editor-name">
            Key
            <input name="key" class="mono" required autocomplete="off" autocapitalize="off" spellcheck="false" .value=${live(name)} @input=${this.#typeName} />
            <span class="muted">Enter an arbitrary byte as \\xNN, and a backslash as \\\\.</span>
          </label>`}
      <div class="spread">
        ${segmented('Format', FORMATS, format, (to) => this.#convert(/** @type {Format} */ (to)))}
        <div class="row">
          <span class="muted num caret">${this.caret}</span>
          ${crlf ? html`<span class="muted">CRLF line endings are preserved</span>` : nothing}
          ${format === 'json' ? html`<button type="button" class="small" @click=${this.#indent}>Indent</button>` : nothing}
        </div>
      </div>
      <textarea class="mono" aria-label="Value" autocapitalize="off" spellcheck="false" .value=${live(text)} @input=${this.#type}
        @keyup=${this.#locate} @pointerup=${this.#locate}></textarea>
      <div class="stack editor-notes" aria-live="polite" tabindex="-1">
        ${this.problem ? notice('bad', this.problem) : nothing}
        ${this.conflict
          ? this.#conflict(this.conflict)
          : overtaken
            ? notice('warn', 'This key was modified after you started editing', 'You can review the differences when you save.')
            : nothing}
      </div>
      <div class="row">
        <button class="primary" ?disabled=${this.busy}>${this.#action()}</button>
        <button type="button" @click=${this.#cancel}>Cancel</button>
        ${base && base.lease !== '0' && !this.conflict ? html`<span class="muted">The key remains attached to its lease.</span>` : nothing}
      </div>
    </form>`;
  }

  #action() {
    if (!this.conflict) return this.key ? 'Save' : 'Create';
    return this.conflict.theirs ? `Overwrite revision ${this.conflict.theirs.modified}` : 'Recreate key';
  }

  /** @param {{theirs: Entry | null, view: unknown}} conflict */
  #conflict({ theirs, view }) {
    if (!theirs) {
      return notice('warn', 'Not saved: the key has been deleted', 'Your edits are still here. If you recreate the key, it will have no lease.');
    }
    const title = this.key ? 'Not saved: this key was modified by another client' : 'Not saved: this key already exists';
    const body = `Your edits are still here. They differ as follows from revision ${theirs.modified}:`;
    return html`${notice('warn', title, body)}${view}`;
  }

  /** @param {Partial<Draft>} change */
  #edit(change) {
    drafts.set(draftId(this.key), Object.assign(this.#draft, change));
    this.problem = '';
  }

  /** @param {Event} event */
  #type(event) {
    this.#edit({ text: /** @type {HTMLTextAreaElement} */ (event.target).value });
  }

  /** @param {Event} event */
  #locate(event) {
    const { value, selectionStart } = /** @type {HTMLTextAreaElement} */ (event.target);
    const lines = value.slice(0, selectionStart).split('\n');
    this.caret = `Line ${lines.length}, column ${lines[lines.length - 1].length + 1}`;
  }

  /** @param {Event} event */
  #typeName(event) {
    this.#edit({ name: /** @type {HTMLInputElement} */ (event.target).value });
    this.conflict = null;
  }

  /** @param {Format} format */
  #convert(format) {
    try {
      Object.assign(this.#draft, editable(bytesOfEdited(this.#draft), format));
      this.problem = '';
    } catch (error) {
      this.problem = explain(error);
    }
    this.requestUpdate();
  }

  #indent() {
    const problem = jsonProblem(this.#draft.text);
    if (problem) this.problem = `Invalid JSON: ${problem}`;
    else this.#edit({ text: indent(this.#draft.text) });
    this.requestUpdate();
  }

  /** @param {KeyboardEvent} event */
  #shortcut(event) {
    // Saving over another's change takes the button, which says so.
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey) && !this.conflict) this.querySelector('form')?.requestSubmit();
  }

  /** @param {Event} event */
  async #submit(event) {
    event.preventDefault();
    if (this.busy) return;
    this.busy = true;
    this.problem = '';
    try {
      const problem = this.#draft.format === 'json' && jsonProblem(this.#draft.text);
      if (problem) throw new Error(`Invalid JSON: ${problem}. To save it anyway, switch to Text.`);
      const key = this.key || fromTyped(this.#draft.name);
      const value = bytesOfEdited(this.#draft);
      await checkDocument(key, value);
      await this.#save(key, value);
    } catch (error) {
      this.problem = explain(error);
    } finally {
      this.busy = false;
    }
    await this.updateComplete;
    if (this.problem || this.conflict) /** @type {HTMLElement | null} */ (this.querySelector('.editor-notes'))?.focus();
  }

  /** @param {string} key @param {Uint8Array} value */
  async #save(key, value) {
    const may = this.key ? null : await post('keys/summary', { key: btoa(key) });
    if (may?.writable && !may.readable) {
      const body = html`You have write-only access to ${keyView(key, 200)}. Any existing value will be overwritten.`;
      if (!(await confirm({ title: 'Write this key?', body, action: 'Write', danger: true }))) return;
      await rpc('kv/put', { key: btoa(key), value: toBase64(value) });
    } else {
      const { done, current } = await save(key, value, this.conflict ? this.conflict.theirs : this.#draft.base);
      // The same value is there if an earlier attempt has lost only its response.
      if (!done && !(current && equal(current.value, value))) {
        this.conflict = { theirs: current, view: current && diff(current.value, value) };
        return;
      }
    }
    toast('Saved', 'ok');
    this.#close(key);
  }

  async #cancel() {
    const question = { title: 'Discard your changes?', body: 'They have not been saved.', action: 'Discard', danger: true };
    if (!hasDraft(this.key) || (await confirm(question))) this.#close('');
  }

  /** @param {string} saved */
  #close(saved) {
    drafts.delete(draftId(this.key));
    this.dispatchEvent(new CustomEvent('close', { detail: saved }));
  }
}

customElements.define('mc-editor', Editor);

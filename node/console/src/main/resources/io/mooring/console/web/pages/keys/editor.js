import { html, nothing } from 'lit';
import { live } from 'lit/directives/live.js';
import { explain, post, rpc } from '../../lib/api.js';
import { toBase64 } from '../../lib/bytes.js';
import { drafts } from '../../lib/drafts.js';
import { Element } from '../../lib/element.js';
import { href, namespace } from '../../lib/router.js';
import { session } from '../../lib/session.js';
import { ask } from '../../ui/dialog.js';
import { notice, segmented } from '../../ui/parts.js';
import { warning, write } from '../../ui/write.js';
import { diff } from './diff.js';
import { checkDocument } from './documents.js';
import { FORMATS, bytesOfEdited, editable, formatOf, indent, jsonProblem } from './formats.js';
import { keyView, placeOf, resolve, rootFolder, typed } from './names.js';
import { save } from './store.js';

/** Describes a range of keys as a key or a prefix, if it is one. @param {{from: string, to: string}} range */
function rangeView(range) {
  const [from, to] = [atob(range.from), atob(range.to)];
  const view = (/** @type {string} */ key) => html`<code>${keyView(key, 80)}</code>`;
  if (!to) return from > '\0' ? html`keys from ${view(from)} onward` : 'all keys';
  if (to === `${from}\0`) return html`the key ${view(from)}`;
  const isPrefix = to === from.slice(0, -1) + String.fromCharCode(from.charCodeAt(from.length - 1) + 1);
  return isPrefix ? html`keys under ${view(from)}` : html`keys from ${view(from)} up to ${view(to)}`;
}

/** Tells a restricted user where a new key can go. */
function writableKeys() {
  const { root, user, writable } = session;
  if (root || !writable) return nothing;
  const further = writable.total - writable.rows.length;
  return html`<p class="muted editor-writable">
    ${writable.total
      ? html`User ${user} can write ${writable.rows.map((range, i) => html`${i ? ', ' : ''}${rangeView(range)}`)}${further ? `, and ${further} more ranges` : ''}.`
      : `User ${user} does not have permission to write any key.`}
  </p>`;
}

/** @typedef {import('./store.js').Entry} Entry */
/** @typedef {import('./formats.js').Format} Format */
/** @typedef {import('./formats.js').Editable & {name: string, base: Entry | null, label: string, link: string}} Draft `link` reopens it */

const KEEPS_LEASE = 'The key remains attached to its lease, and is deleted when the lease expires.';

/** @param {string} key empty for a new key @param {string} [folder] where a new key was started */
const draftId = (key, folder = '') => JSON.stringify(key ? [key] : [namespace(), folder]);

/** @param {string} key */
export const hasDraft = (key) => drafts.has(draftId(key));

/**
 * Edits `key`, whose version is `entry`; without a key it creates one in `folder`. It saves only
 * over the version that the user has seen. The event `saved` has the new entry, and
 * `close` has the saved key or nothing.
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
  #draft = { format: 'text', text: '', crlf: false, name: '', base: null, label: '', link: '' };
  #id = '';
  /** The rendered differences from the conflicting version; null once either side has changed. */
  #differences = /** @type {unknown} */ (null);

  constructor() {
    super();
    this.key = '';
    this.folder = '';
    /** @type {Entry | null} */
    this.entry = null;
    /** @type {import('../../ui/write.js').Message | null} */
    this.problem = null;
    /** @type {{theirs: Entry | null} | null} */
    this.conflict = null;
    this.busy = false;
    /** Where the caret is, since errors name a line and a column. */
    this.caret = '';
  }

  willUpdate() {
    if (this.hasUpdated) return;
    this.#id = draftId(this.key, this.folder);
    const value = this.entry?.value ?? new Uint8Array();
    const rest = { name: typed(this.folder), base: this.entry, label: '', link: '' };
    try {
      this.#draft = drafts.get(this.#id) ?? { ...editable(value, formatOf(value)), ...rest };
    } catch (error) {
      this.#draft = { ...editable(value, 'hex'), ...rest };
      this.problem = { text: explain(error), tone: 'bad' };
    }
  }

  firstUpdated() {
    /** @type {HTMLElement | null} */ (this.querySelector('input[name=key], textarea'))?.focus();
  }

  render() {
    const { format, text, crlf, name, base } = this.#draft;
    const replaced = this.conflict ? this.conflict.theirs : base;
    const overtaken = this.key && !this.busy && this.entry?.modified !== base?.modified;
    return html`<form class="stack editor" @submit=${this.#submit} @keydown=${this.#shortcut}>
      ${this.key
        ? nothing
        : html`<label class="field editor-name">
            Key
            <input name="key" class="mono" required autocomplete="off" autocapitalize="off" spellcheck="false" .value=${live(name)}
              ?readonly=${this.busy} @input=${this.#typeName} />
            ${rootFolder() ? html`<span class="muted">Stored as ${keyView(resolve(name), 200)}</span>` : nothing}
            <span class="muted">Enter an arbitrary byte as \\xNN, and a backslash as \\\\.</span>
          </label>
          ${writableKeys()}`}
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
        ${this.problem ? notice(this.problem.tone, this.problem.text) : nothing}
        ${this.conflict
          ? this.#conflict(this.conflict)
          : overtaken
            ? notice('warn', 'This key was modified after you started editing', 'You can review the differences when you save.')
            : nothing}
      </div>
      <div class="row">
        <button class="primary" ?disabled=${this.busy || this.conflict !== null}>
          ${this.key ? 'Save' : 'Create'}
        </button>
        <button type="button" ?disabled=${this.busy} @click=${this.#cancel}>Cancel</button>
        ${replaced && replaced.lease !== '0' ? html`<span class="muted">${KEEPS_LEASE}</span>` : nothing}
      </div>
    </form>`;
  }

  /** @param {{theirs: Entry | null}} conflict */
  #conflict({ theirs }) {
    const replace = () => this.#save(theirs);
    const choice = (/** @type {string} */ label) =>
      html`<div>
        <button type="button" class="danger" ?disabled=${this.busy} @click=${replace}>
          ${label}
        </button>
      </div>`;
    if (!theirs) {
      const body = 'Your edits are still here. If you recreate the key, it will have no lease.';
      return html`${notice('warn', 'Not saved: the key has been deleted', body)}
      ${choice('Recreate key')}`;
    }
    const title = this.key
      ? 'Not saved: this key was modified after you started editing'
      : 'Not saved: this key already exists';
    const body = `Your edits are still here. They differ as follows from revision ${theirs.modified}:`;
    try {
      this.#differences ??= diff(theirs.value, bytesOfEdited(this.#draft));
    } catch (error) {
      this.#differences = html`<p class="value-empty muted">${explain(error)}</p>`;
    }
    return html`${notice('warn', title, body)}${this.#differences}
    ${choice(`Overwrite revision ${theirs.modified}`)}`;
  }

  /** @param {Partial<Draft>} change */
  #edit(change) {
    drafts.set(this.#id, Object.assign(this.#draft, change));
    this.#describe(this.key);
    this.#differences = null;
    if (this.conflict) this.requestUpdate();
    this.problem = null;
  }

  /** Names the draft for the lists of unsaved edits. @param {string} key empty for a new key */
  #describe(key) {
    this.#draft.label = key ? typed(key) : `${typed(resolve(this.#draft.name))} (new)`;
    this.#draft.link = href('keys', key ? placeOf('key', key) : { ...placeOf('prefix', this.folder), new: '1' });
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
    this.requestUpdate();
  }

  /** @param {Format} format */
  #convert(format) {
    try {
      Object.assign(this.#draft, editable(bytesOfEdited(this.#draft), format));
      this.problem = null;
    } catch (error) {
      this.problem = { text: explain(error), tone: 'bad' };
    }
    this.requestUpdate();
  }

  #indent() {
    const problem = jsonProblem(this.#draft.text);
    if (problem) this.problem = { text: `Invalid JSON: ${problem}`, tone: 'bad' };
    else this.#edit({ text: indent(this.#draft.text) });
    this.requestUpdate();
  }

  /** @param {KeyboardEvent} event */
  #shortcut(event) {
    // Saving over another's change takes the button, which says so.
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey) && !this.conflict) this.querySelector('form')?.requestSubmit();
  }

  /** @param {Event} event */
  #submit(event) {
    event.preventDefault();
    this.#save(this.#draft.base);
  }

  /** @param {Entry | null} expected the only version that may be replaced */
  async #save(expected) {
    if (this.busy) return;
    this.busy = true;
    this.problem = null;
    await write(
      'Not saved',
      () => this.#prepare(expected),
      (problem) => {
        this.problem = problem;
        return this.isConnected;
      },
    );
    this.busy = false;
    await this.updateComplete;
    if (this.problem || this.conflict) {
      /** @type {HTMLElement | null} */ (this.querySelector('.editor-notes'))?.focus();
    }
  }

  /** @param {Entry | null} expected @returns {Promise<import('../../ui/write.js').Write>} */
  async #prepare(expected) {
    const { format, text, name } = this.#draft;
    const problem = format === 'json' && jsonProblem(text);
    if (problem) throw new Error(`Invalid JSON: ${problem}. To save it anyway, switch to Text.`);
    const key = this.key || resolve(name);
    const value = bytesOfEdited(this.#draft);
    await checkDocument(key, value);
    const may = this.key ? null : await post('keys/summary', { key: btoa(key) });
    if (may?.writable && !may.readable) {
      const body = html`You have write-only access to ${keyView(key, 200)}. Any existing value will
      be overwritten and detached from its lease.`;
      return {
        question: { title: 'Write this key?', body, action: 'Write', danger: true },
        send: async () => {
          await rpc('kv/put', { key: btoa(key), value: toBase64(value) });
          return this.#saved(key, text, null);
        },
      };
    }
    return {
      send: async () => {
        const { done, current } = await save(key, value, expected);
        if (done) return this.#saved(key, text, current);
        if (!this.isConnected) throw new Error('The key has changed. Reopen it to see your edits.');
        this.conflict = { theirs: current };
        this.#differences = null;
        return undefined;
      },
    };
  }

  /**
   * Closes the editor, unless the user has typed more since the request was prepared.
   * @param {string} key
   * @param {string} text the text that was saved
   * @param {Entry | null} entry null if the user cannot read it
   */
  #saved(key, text, entry) {
    this.conflict = null;
    this.#draft.base = entry;
    this.dispatchEvent(new CustomEvent('saved', { detail: entry }));
    if (this.#draft.text === text) {
      this.#close(key);
      return entry && entry.lease !== '0' ? `Saved. ${KEEPS_LEASE}` : 'Saved';
    }
    if (!this.key && entry) {
      drafts.set(draftId(key), this.#draft); // the new key's own editor takes over
      this.#describe(key);
      this.#close(key);
    }
    return warning('Saved, except for what you typed while it was saving.');
  }

  async #cancel() {
    const question = { title: 'Discard your changes?', body: 'They have not been saved.', action: 'Discard', danger: true };
    if (!drafts.has(this.#id) || (await ask(question))) this.#close('');
  }

  /** @param {string} saved */
  #close(saved) {
    drafts.delete(this.#id);
    if (this.isConnected) this.dispatchEvent(new CustomEvent('close', { detail: saved }));
  }
}

customElements.define('mc-editor', Editor);

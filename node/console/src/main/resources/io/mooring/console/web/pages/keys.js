import { html, nothing } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import { post } from '../lib/api.js';
import { drafts } from '../lib/drafts.js';
import { Page } from '../lib/element.js';
import { Query } from '../lib/query.js';
import { href, namespace, navigate } from '../lib/router.js';
import { icon } from '../ui/icons.js';
import { card, loading, notice, pageHeader, searchBox } from '../ui/parts.js';
import { staleNotice } from '../ui/stale.js';
import './keys/folder.js';
import './keys/key.js';
import { breadcrumbs, folderOf, fromTyped, placeOf, resolve, rootFolder } from './keys/names.js';
import './keys/tree.js';

/** How long the choice of a revision must rest before the page follows. */
const SETTLE_MS = 200;

/**
 * The page Keys. Its link has all of its state: `key` or `prefix`, the revision `rev`, the `tab` of
 * a key, the search `q` with `values`, and `new`.
 */
class KeysPage extends Page {
  static properties = { span: { state: true }, changed: { state: true } };

  #settling = 0;
  #after = '0';
  /** Tells the parts of the page when to read again, so they are all stale if it fails. */
  #feed = new Query(this);

  constructor() {
    super();
    /** The revisions that can be read. @type {{oldest: string, newest: string, gaps: number[][]} | null} */
    this.span = null;
    /** Moves when a key of the selection has changed. */
    this.changed = 0;
  }

  /** @param {string} name */
  #param(name) {
    return this.params.get(name) ?? '';
  }

  get #selection() {
    /** @type {'key' | 'prefix'} */
    const kind = this.#param('key') ? 'key' : 'prefix';
    const name = resolve(this.#param(kind));
    return { kind, name, folder: kind === 'key' ? folderOf(name) : name };
  }

  get #revision() {
    return /^[1-9]\d*$/.test(this.#param('rev')) ? this.#param('rev') : '';
  }

  firstUpdated() {
    this.poll(700, () => this.#feed.refresh(() => this.#follow(Boolean(this.#feed.error))));
  }

  /** @param {import('lit').PropertyValues} changed */
  updated(changed) {
    const main = /** @type {HTMLElement | null} */ (this.querySelector('.keys-main'));
    if (!main || !changed.get('params')) return;
    // The link that was followed has gone with its view.
    if (document.activeElement === document.body) main.focus({ preventScroll: true });
    if (this.#param('key') && main.getBoundingClientRect().top < 0) scrollTo(0, 0);
  }

  disconnectedCallback() {
    super.disconnectedCallback();
    clearTimeout(this.#settling);
  }

  /** Reads again what has changed. @param {boolean} recovering whether anything may have */
  async #follow(recovering) {
    const page = await post('keys/changes', { after: this.#after }, { signal: this.signal });
    const opening = this.span === null;
    if (page.revision !== this.span?.newest || page.oldest !== this.span?.oldest) {
      this.span = { oldest: page.oldest, newest: page.revision, gaps: page.gaps };
    }
    this.#after = page.revision;
    if ((opening || this.#revision) && !recovering) return;
    /** @type {(import('./keys/history.js').Change & {key: string})[]} */
    const rows = page.rows;
    const all = page.gap || recovering;
    const { name } = this.#selection;
    const search = /** @type {import('./keys/list.js').KeyList | null} */ (this.querySelector('mc-key-list.results'));
    if (all || rows.some((row) => atob(row.key).startsWith(name) && (search?.isAffectedBy(row) ?? true))) this.changed++;
    const moved = rows.filter((row) => row.deleted || row.version === '1').map((row) => atob(row.key));
    await /** @type {import('./keys/tree.js').KeyTree | null} */ (this.querySelector('mc-key-tree'))?.refresh(all ? null : moved);
  }

  /** Changes some parameters; an empty one is removed. @param {Record<string, string>} change */
  #go(change) {
    clearTimeout(this.#settling);
    const params = Object.entries({ ...Object.fromEntries(this.params), ...change }).filter(([, value]) => value);
    navigate('keys', Object.fromEntries(params), { replace: true });
  }

  /** @param {Record<string, string>} change */
  #goSoon(change) {
    clearTimeout(this.#settling);
    this.#settling = setTimeout(() => this.#go(change), SETTLE_MS);
  }

  render() {
    // The parts read after the feed has started, so that it reports every change that they miss.
    if (!this.span && !this.#feed.error) return loading();
    const { kind, name, folder } = this.#selection;
    const revision = this.#revision;
    const actions = revision
      ? nothing
      : html`<button ?disabled=${!this.span} @click=${() => this.#go({ rev: this.span?.newest ?? '', tab: '', new: '' })}>
            ${icon('history')} Earlier revisions
          </button>
          <button class="primary" @click=${() => navigate('keys', { ...placeOf('prefix', folder), new: '1' })}>${icon('plus')} New key</button>`;
    const top = rootFolder();
    const detailFirst = kind === 'key' || this.#param('new');
    return html`${pageHeader('Keys', this.span ? `Current revision: ${this.span.newest}` : 'Browse, search and edit', actions)}
      ${staleNotice(this.#feed)} ${detailFirst ? nothing : unsavedEdits()} ${revision ? this.#revisionBar(revision) : nothing}
      <div class="keys ${detailFirst ? 'detail-first' : this.#param('q') ? 'searching' : ''}">
        <section class="card keys-side" aria-label="Find a key">
          <div class="keys-search">
            ${searchBox(kind === 'prefix' && name !== top ? 'Search this prefix' : `Search ${top ? 'this namespace' : 'all keys'}`, this.#param('q'), (q) =>
              this.#go({ q, key: '', tab: '', new: '' }),
            )}
          </div>
          <a class="keys-root" href=${href('keys', placeOf('prefix', '', revision))} aria-current=${name === top ? 'true' : nothing}>
            ${icon('key')} All keys${top ? ` in ${namespace()}` : ''}
          </a>
          <mc-key-tree .revision=${revision} .kind=${kind} .selected=${name}></mc-key-tree>
        </section>
        <div class="keys-main" tabindex="-1">${keyed(`${kind} ${name}`, this.#detail())}</div>
      </div>`;
  }

  #detail() {
    const { kind, name } = this.#selection;
    const revision = this.#revision;
    if (kind === 'key') {
      const tab = this.#param('tab') === 'history' ? 'history' : 'value';
      return html`<mc-key .key=${name} .revision=${revision} .tab=${tab} .changed=${this.changed}></mc-key>`;
    }
    if (this.#param('new') && !revision) {
      const close = (/** @type {CustomEvent<string>} */ { detail: saved }) =>
        navigate('keys', saved ? placeOf('key', saved) : placeOf('prefix', name), { replace: true });
      return card({ title: 'New key' }, html`<mc-editor .folder=${name} @close=${close}></mc-editor>`);
    }
    if (this.#param('q')) return this.#search(name, revision);
    return html`<mc-folder .folder=${name} .revision=${revision} .changed=${this.changed}></mc-folder>`;
  }

  /** @param {string} prefix @param {string} revision */
  #search(prefix, revision) {
    const inValues = Boolean(this.#param('values'));
    return html`<section class="card" aria-labelledby="search-title">
      <header class="place">
        <h2 id="search-title">Search ${prefix ? html`in <span class="mono path">${breadcrumbs(prefix, revision)}</span>` : 'in all keys'}</h2>
        <div class="row place-actions">
          ${prefix !== rootFolder() ? html`<button class="small" @click=${() => this.#go({ prefix: '' })}>Search all keys</button>` : nothing}
          <label class="row check">
            <input type="checkbox" .checked=${inValues} @change=${() => this.#go({ values: inValues ? '' : '1' })} /> Include values
          </label>
        </div>
      </header>
      <mc-key-list class="results" .folder=${prefix} .revision=${revision} .text=${fromTyped(this.#param('q'))} .inValues=${inValues} .changed=${this.changed}></mc-key-list>
    </section>`;
  }

  /** @param {string} revision */
  #revisionBar(revision) {
    const { oldest, newest, gaps } = this.span ?? { oldest: revision, newest: revision, gaps: [] };
    // The slider leaves out the revisions that a restore or recovery has skipped.
    const position = (/** @type {string} */ at) =>
      String(gaps.reduce((sum, [after, resumed]) => sum - Math.max(0, Math.min(Number(at), resumed) - after - 1), Number(at)));
    const slide = (/** @type {Event} */ event) => {
      const { valueAsNumber } = /** @type {HTMLInputElement} */ (event.target);
      this.#goSoon({ rev: String(gaps.reduce((at, [after, resumed]) => (at > after ? at + resumed - after - 1 : at), valueAsNumber)) });
    };
    const move = (/** @type {Event} */ event) => {
      const { value } = /** @type {HTMLInputElement} */ (event.target);
      if (/^[1-9]\d*$/.test(value)) this.#goSoon({ rev: value });
    };
    return html`<section class="revision-bar" aria-label="Earlier revision">
      <label class="row">
        ${icon('history')} <strong>Viewing revision</strong>
        <input type="number" class="num" min=${oldest} max=${newest} .value=${revision} @input=${move} />
      </label>
      <div class="row revision-slider">
        <span class="num">${oldest === '1' ? oldest : `${oldest} (compacted)`}</span>
        ${keyed(Boolean(this.span), html`<input type="range" aria-label="Revision" min=${oldest} max=${position(newest)} .value=${position(revision)} @input=${slide} />`)}
        <span class="num">${newest}</span>
      </div>
      <button class="small" @click=${() => this.#go({ rev: '' })}>Back to latest</button>
    </section>`;
  }
}

/** Links to the edits that the user has left without saving. */
function unsavedEdits() {
  const links = [...drafts.values()].map(({ label, link }) => html`<p><a class="mono key-link" href=${link}>${label}</a></p>`);
  return links.length > 0 ? notice('info', 'Unsaved changes', links) : nothing;
}

customElements.define('mc-keys-page', KeysPage);

import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { compact, plural } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { navigate } from '../../lib/router.js';
import { icon } from '../../ui/icons.js';
import { show } from '../../ui/stale.js';
import { foldersOf, keyView, placeOf, rootFolder, typed } from './names.js';

/** @typedef {{key: string, count?: number, leased?: boolean}} Row a folder has a count */
/**
 * @typedef {{rows: Row[], next: string | null, beyond?: Row, revision?: string}} Level
 *   `beyond` leads to the selection
 */
/**
 * A visible line: a row, or without one the offer to load more of its parent.
 * @typedef {{id: string, parent: string, depth: number, position: number, siblings: number, row?: Row}} Item
 */

/** A link opens at most so many folders, one request each. */
const MAX_REVEALED = 32;

/** @param {Row} row */
const idOf = (row) => `${row.count === undefined ? 'key' : 'prefix'} ${row.key}`;

/** The keys as an ARIA tree, whose folders load when they are opened. */
export class KeyTree extends Element {
  static properties = {
    revision: { attribute: false },
    kind: { attribute: false },
    selected: { attribute: false },
    active: { state: true },
  };

  /** @type {Map<string, Query<Level>>} */
  #levels = new Map();
  #root = rootFolder();
  #open = new Set([this.#root]);
  /** @type {Item[]} */
  #items = [];
  #scrolled = false;
  #typed = { text: '', at: 0 };

  constructor() {
    super();
    this.revision = '';
    /** @type {'key' | 'prefix'} */
    this.kind = 'prefix';
    this.selected = '';
    /** The item that Tab leads to. */
    this.active = '';
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('selected') || changed.has('kind')) {
      const byUser = this.active === `${this.kind} ${this.selected}`;
      this.active = `${this.kind} ${this.selected}`;
      this.#scrolled = byUser;
      if (!byUser) this.#reveal();
    }
    if (changed.has('revision') && this.hasUpdated) this.refresh(null);
    this.#items = this.#itemsOf(this.#root, 1);
  }

  updated() {
    const tree = this.querySelector('[role=tree]');
    const selected = this.querySelector('[aria-selected=true]');
    if (!this.#scrolled && tree && selected) {
      this.#scrolled = true;
      const above = selected.getBoundingClientRect().top - tree.getBoundingClientRect().top;
      if (above < 0 || above > tree.clientHeight - selected.clientHeight) tree.scrollTop += above - tree.clientHeight / 2;
    }
  }

  /** Loads the open folders of some keys again; all for null. @param {string[] | null} keys */
  async refresh(keys) {
    const stale = [...new Set([...this.#open, ...this.#levels.keys()])].filter(
      (folder) => keys?.some((key) => key.startsWith(folder)) ?? true,
    );
    for (const folder of stale) {
      if (foldersOf(folder).every((above) => this.#open.has(above))) await this.#load(folder);
      else this.#levels.delete(folder);
    }
  }

  #reveal() {
    for (const folder of foldersOf(this.selected).slice(0, MAX_REVEALED)) {
      this.#open.add(folder);
      if (this.#levels.get(folder)?.value?.next !== null) this.#load(folder);
    }
  }

  /** Loads as much of a folder as was shown, or its next page. @param {string} folder */
  #load(folder, more = false) {
    const query = this.#levels.get(folder) ?? new Query(this);
    this.#levels.set(folder, query);
    /** @type {Level | undefined} */
    const known = query.value;
    const { revision } = this;
    const wanted = Math.max(1, (known?.rows.length ?? 0) + (more ? 1 : 0));
    const read = async (/** @type {AbortSignal} */ signal) => {
      /** @type {Level} */
      let level = more && known ? known : { rows: [], next: '' };
      while (level.next !== null && level.rows.length < wanted) {
        const page = await this.#page(folder, level.next, signal);
        level = { rows: [...level.rows, ...page.rows], next: page.next };
      }
      level.beyond = await this.#beyond(folder, level, signal);
      const [only] = level.rows;
      if (!known && level.rows.length === 1 && only.count !== undefined && this.#open.size < MAX_REVEALED) {
        this.#open.add(only.key);
      }
      for (const row of level.rows) {
        if (this.#isOpen(row) && !this.#levels.has(row.key)) this.#load(row.key);
      }
      return { ...level, revision };
    };
    return known?.revision === revision && !query.busy ? query.refresh(read) : query.load(read);
  }

  /** @param {string} folder @param {string} from @param {AbortSignal} signal @returns {Promise<Level>} */
  async #page(folder, from, signal) {
    const page = await post('keys/tree', { prefix: btoa(folder), from: btoa(from), revision: this.revision || '0' }, { signal });
    const rows = page.rows.map((/** @type {Row} */ row) => ({ ...row, key: atob(row.key) }));
    return { rows, next: page.next ? atob(page.next) : null };
  }

  /**
   * Finds the row that leads to the selection, if it is past the loaded part of a large folder.
   * @param {string} folder @param {Level} level @param {AbortSignal} signal
   */
  async #beyond(folder, level, signal) {
    if (level.next === null || !this.selected.startsWith(folder)) return undefined;
    const child = this.selected.slice(0, this.selected.indexOf('/', folder.length) + 1 || undefined);
    if (child <= (level.rows.at(-1)?.key ?? folder)) return undefined;
    return (await this.#page(folder, child, signal)).rows.find((row) => row.key === child);
  }

  /** @param {string} parent @param {number} depth @returns {Item[]} */
  #itemsOf(parent, depth) {
    const level = this.#levels.get(parent)?.value;
    if (!level) return [];
    const rows = level.next === null ? level.rows : [...level.rows, undefined, ...(level.beyond ? [level.beyond] : [])];
    const siblings = level.next === null ? rows.length : -1;
    return rows.flatMap((row, i) => [
      { id: row ? idOf(row) : `more ${parent}`, parent, depth, position: i + 1, siblings, row },
      ...(row && this.#isOpen(row) ? this.#itemsOf(row.key, depth + 1) : []),
    ]);
  }

  /** @param {Row} row */
  #isOpen(row) {
    return row.count !== undefined && this.#open.has(row.key);
  }

  render() {
    const failed = [...this.#levels].find(([folder, { error }]) => error && this.#open.has(folder));
    const query = failed?.[1] ?? this.#levels.get(this.#root) ?? new Query(this);
    return show(query, () => this.#tree());
  }

  #tree() {
    const items = this.#items;
    if (items.length === 0) return html`<p class="list-end muted">No keys</p>`;
    const active = items.find((item) => item.id === this.active) ?? items[0];
    return html`<div class="tree" role="tree" aria-label="Keys" @keydown=${(/** @type {KeyboardEvent} */ event) => this.#press(event, active)}>
      ${repeat(items, (item) => item.id, (item) => this.#item(item, item === active))}
    </div>`;
  }

  /** @param {Item} item @param {boolean} active */
  #item(item, active) {
    const { row } = item;
    return html`<div
      role="treeitem"
      tabindex=${active ? 0 : -1}
      aria-level=${item.depth}
      aria-posinset=${item.position}
      aria-setsize=${item.siblings}
      aria-expanded=${row?.count === undefined ? nothing : this.#isOpen(row)}
      aria-selected=${item.id === `${this.kind} ${this.selected}`}
      .style=${`--depth:${Math.min(item.depth - 1, 12)}`}
      @focus=${() => (this.active = item.id)}
      @click=${() => this.#choose(item)}
    >
      ${row ? this.#row(row, item.parent) : html`<span class="tree-toggle"></span><span class="tree-more">Show more</span>`}
    </div>`;
  }

  /** @param {Row} row @param {string} parent */
  #row(row, parent) {
    const name = row.key.slice(parent.length);
    const label = html`<span class="tree-name" title=${typed(name)}>${name ? keyView(name, 80) : html`<em class="muted">(empty)</em>`}</span>`;
    if (row.count === undefined) {
      const leased = html`<span class="tree-count" title="Attached to a lease">${icon('clock')}<span class="sr-only">, attached to a lease</span></span>`;
      return html`<span class="tree-toggle"></span>${icon('file')}${label}${row.leased ? leased : nothing}`;
    }
    const toggle = (/** @type {Event} */ event) => {
      event.stopPropagation();
      this.#toggle(row);
    };
    return html`<span class="tree-toggle" @click=${toggle}>${icon('chevron-right')}</span>${icon('folder')}${label}
      <span class="tree-count num" aria-hidden="true" title=${plural(row.count, 'key')}>${compact(row.count)}</span>
      <span class="sr-only">, ${plural(row.count, 'key')}</span>`;
  }

  /** @param {Row} row */
  #toggle(row) {
    if (!this.#open.delete(row.key)) {
      this.#open.add(row.key);
      this.#load(row.key);
    }
    this.requestUpdate();
  }

  /** @param {Item} item */
  async #choose(item) {
    const { row } = item;
    if (!row) {
      const at = this.#items.indexOf(item);
      await this.#load(item.parent, true);
      await this.updateComplete;
      this.#focus(this.#items[at]);
      return;
    }
    const kind = row.count === undefined ? 'key' : 'prefix';
    const again = kind === this.kind && row.key === this.selected;
    if (kind === 'prefix' && (again || !this.#isOpen(row))) this.#toggle(row);
    this.active = item.id;
    navigate('keys', placeOf(kind, row.key, this.revision));
  }

  /** @param {Item | undefined} item */
  #focus(item) {
    if (!item) return;
    /** @type {HTMLElement | undefined} */ (this.querySelectorAll('[role=treeitem]')[this.#items.indexOf(item)])?.focus();
  }

  /** @param {KeyboardEvent} event @param {Item} item */
  #press(event, item) {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const items = this.#items;
    const at = items.indexOf(item);
    const folder = item.row?.count === undefined ? null : item.row;
    switch (event.key) {
      case 'ArrowDown':
        this.#focus(items[at + 1]);
        break;
      case 'ArrowUp':
        this.#focus(items[at - 1]);
        break;
      case 'Home':
        this.#focus(items[0]);
        break;
      case 'End':
        this.#focus(items.at(-1));
        break;
      case 'ArrowRight':
        if (folder && !this.#isOpen(folder)) this.#toggle(folder);
        else if (items[at + 1]?.depth > item.depth) this.#focus(items[at + 1]);
        break;
      case 'ArrowLeft':
        if (folder && this.#isOpen(folder)) this.#toggle(folder);
        else this.#focus(items.find((other) => other.id === `prefix ${item.parent}`));
        break;
      case 'Enter':
      case ' ':
        this.#choose(item);
        break;
      default:
        if (event.key.length > 1) return;
        this.#typeAhead(event, at);
    }
    event.preventDefault();
  }

  /** Moves to the next name that begins with what is typed. @param {KeyboardEvent} event @param {number} at */
  #typeAhead(event, at) {
    const before = event.timeStamp - this.#typed.at < 700 ? this.#typed.text : '';
    const text = before + event.key.toLowerCase();
    this.#typed = { text, at: event.timeStamp };
    const from = before ? at : at + 1;
    const ring = [...this.#items.slice(from), ...this.#items.slice(0, from)];
    this.#focus(ring.find(({ row, parent }) => row && typed(row.key.slice(parent.length)).toLowerCase().startsWith(text)));
  }
}

customElements.define('mc-key-tree', KeyTree);

import { html, nothing } from 'lit';
import { ApiError, explain, send } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { clock, count, size } from '../../lib/format.js';
import { href } from '../../lib/router.js';
import { readLines } from '../../lib/streams.js';
import { card, meter, notice, table } from '../../ui/parts.js';
import { keyView, placeOf } from './names.js';

/** @typedef {{keys: number, live_bytes: number, history_bytes: number}} Sizes */
/** @typedef {Sizes & {name: string, is_prefix: boolean}} Child `name` omits the parent prefix */
/** @typedef {{children: Child[], total: Sizes, compacted: boolean}} Usage */

/** The table of `mooring du` for `folder`. It scans only on request, and until it leaves the page. */
class KeyUsage extends Element {
  static properties = { folder: { attribute: false } };

  /** @type {{scan: AbortController, scanning: string, percent: number, bytes: number} | null} */
  #running = null;
  /** @type {Usage | null} */
  #usage = null;
  #measuredAt = 0;
  /** @type {unknown} */
  #error = null;

  constructor() {
    super();
    this.folder = '';
  }

  async #measure() {
    const running = (this.#running = { scan: new AbortController(), scanning: 'history', percent: 0, bytes: 0 });
    const signal = AbortSignal.any([this.signal, running.scan.signal]);
    this.#usage = this.#error = null;
    this.requestUpdate();
    try {
      const response = await send('POST', '/console/api/usage', { body: { prefix: btoa(this.folder) }, signal });
      await readLines(response, (line) => {
        if (line.error) throw new ApiError(line.error.code, line.error.message, response.status);
        if (line.progress) Object.assign(running, line.progress);
        else this.#usage = line;
        this.requestUpdate();
      });
      if (!this.#usage) throw new Error('The connection was lost during the scan.');
      this.#measuredAt = Date.now();
    } catch (error) {
      if (!signal.aborted) this.#error = error;
    }
    this.#running = null;
    this.requestUpdate();
  }

  render() {
    const running = this.#running;
    const actions = html`<button class="small" @click=${() => (running ? running.scan.abort() : this.#measure())}>
      ${running ? 'Cancel scan' : 'Measure'}
    </button>`;
    const hint = this.#usage && !running ? `Measured at ${clock(this.#measuredAt)}` : '';
    return card({ title: 'Space usage', hint, actions, flush: true }, this.#body());
  }

  #body() {
    if (this.#running) {
      const label = `Scanning ${this.#running.scanning}`;
      return html`<div class="list-end">${label} (${size(this.#running.bytes)} so far) ${meter(this.#running.percent / 100, label)}</div>`;
    }
    if (this.#error) return html`<div class="list-end">${notice('bad', 'The scan failed', explain(this.#error))}</div>`;
    if (!this.#usage) return html`<p class="list-end muted">Find out which keys and prefixes use the most space, including their history.</p>`;
    const { children, total, compacted } = this.#usage;
    return html`${children.length > 0 ? this.#table(children, total) : nothing}
      <p class="list-end" role="status">
        Total keys: ${count(total.keys)}; live: ${size(total.live_bytes)}; history: ${size(total.history_bytes)}.
        ${compacted ? 'The store was compacted during the scan, so the history sizes may be too large.' : nothing}
      </p>`;
  }

  /** @param {Child[]} children the largest ones @param {Sizes} total */
  #table(children, total) {
    const unlisted = (/** @type {keyof Sizes} */ field) =>
      Math.max(0, children.reduce((left, child) => left - child[field], total[field]));
    const rest = { keys: unlisted('keys'), live_bytes: unlisted('live_bytes'), history_bytes: unlisted('history_bytes') };
    /** @type {(Child | Sizes)[]} */
    const rows = rest.keys || rest.history_bytes ? [...children, rest] : children;
    const link = (/** @type {Child | Sizes} */ child) => {
      if (!('name' in child)) return html`<span class="muted">All others</span>`;
      const name = this.folder + atob(child.name);
      return html`<a class="key-link" href=${href('keys', placeOf(child.is_prefix ? 'prefix' : 'key', name))}>${keyView(atob(child.name) || name, 120)}</a>`;
    };
    return table({
      label: 'Largest keys and prefixes',
      rows,
      key: (child) => ('name' in child ? child.name : null),
      columns: [
        { title: 'Prefix or key', wide: true, cell: link },
        { title: 'Keys', numeric: true, cell: (child) => count(child.keys) },
        { title: 'Live', numeric: true, cell: (child) => size(child.live_bytes) },
        { title: 'History', numeric: true, cell: (child) => size(child.history_bytes) },
      ],
    });
  }
}

customElements.define('mc-key-usage', KeyUsage);

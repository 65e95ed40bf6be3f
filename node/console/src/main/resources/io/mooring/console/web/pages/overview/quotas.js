import { html, nothing } from 'lit';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { count, size } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { card, meter, notice, table } from '../../ui/parts.js';
import { staleNotice } from '../../ui/stale.js';

/** @typedef {{used: number, limit: number}} Resource a limit of 0 is not set */
/**
 * @typedef {object} Quota
 * @property {string} quota
 * @property {boolean} measured
 * @property {number} fraction of the fullest limit
 * @property {Resource} bytes
 * @property {Resource} keys
 * @property {Resource} writes
 * @property {Resource} share
 */
/** @typedef {{quotas: Quota[], invalid: {key: string, reason: string}[]}} Report */

const REFRESH_MS = 3000;
const MAX_ROWS = 20;

/** The fraction at which the alert fires. */
const NEARLY_FULL = 0.8;

/** The fullest rows of `mooring quota`. Shows nothing if the user has no quotas. */
class Quotas extends Element {
  /** @type {Query<Report>} */
  #report = new Query(this);

  connectedCallback() {
    super.connectedCallback();
    this.poll(REFRESH_MS, () => this.#report.refresh((signal) => post('quotas', {}, { signal })));
  }

  render() {
    const { quotas = [], invalid = [] } = this.#report.value ?? {};
    const ignored = invalid.map(({ key, reason }) =>
      notice('warn', 'An invalid quota is ignored', html`<p><span class="mono">${key}</span>: ${reason}</p>`),
    );
    if (quotas.length === 0) return html`${ignored}`;
    const hint = quotas.length > MAX_ROWS ? `The fullest ${MAX_ROWS} of ${count(quotas.length)}` : 'Fullest first';
    return html`${ignored} ${staleNotice(this.#report)}
    ${card({ title: 'Quotas', hint, flush: true }, quotaTable(quotas.slice(0, MAX_ROWS)))}`;
  }
}

/**
 * @param {Resource} resource
 * @param {(n: number) => string} format
 */
function usage({ used, limit }, format) {
  return html`${format(used)}${limit ? html`<span class="muted"> / ${format(limit)}</span>` : nothing}`;
}

/** @param {Quota} quota */
function fullness({ quota, measured, fraction }) {
  if (!measured) return html`<span class="muted">Scanning</span>`;
  const tone = fraction >= 1 ? 'bad' : fraction >= NEARLY_FULL ? 'warn' : 'accent';
  return html`${Math.floor(100 * fraction)}% ${meter(fraction, `Usage of ${quota}`, tone)}`;
}

/** @param {Quota[]} quotas */
function quotaTable(quotas) {
  return table({
    label: 'Quotas',
    rows: quotas,
    key: ({ quota }) => quota,
    columns: [
      { title: 'Quota', wide: true, cell: ({ quota }) => quota },
      { title: 'Used', cell: fullness },
      { title: 'Bytes', numeric: true, cell: ({ bytes }) => usage(bytes, size) },
      { title: 'Keys', numeric: true, cell: ({ keys }) => usage(keys, count) },
      { title: 'Writes/s', numeric: true, cell: ({ writes }) => usage(writes, count) },
      { title: 'Fair share', numeric: true, cell: ({ share }) => (share.limit ? usage(share, size) : '–') },
    ],
  });
}

customElements.define('mc-quotas', Quotas);

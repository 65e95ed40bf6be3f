import { html, nothing } from 'lit';
import { count, plural, size } from '../../lib/format.js';
import { session } from '../../lib/session.js';
import { card, failure, meter, notice, table } from '../../ui/parts.js';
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

const MAX_ROWS = 20;

/** The fraction at which the alert fires. */
const NEARLY_FULL = 0.8;

const LIMITS = /** @type {const} */ ([
  ['bytes', 'size limit'],
  ['keys', 'key limit'],
  ['writes', 'write rate limit'],
  ['share', 'fair share'],
]);

/**
 * Returns one finding for the fullest quota, if it is nearly full.
 *
 * @param {Quota[]} quotas the fullest first
 * @returns {import('./health.js').Finding[]}
 */
export function quotaFindings(quotas) {
  const [fullest, ...others] = quotas.filter(({ measured, fraction }) => measured && fraction >= NEARLY_FULL);
  if (!fullest) return [];
  const used = (/** @type {Resource} */ { used, limit }) => (limit ? used / limit : 0);
  const [resource, limit] = LIMITS.reduce((a, b) => (used(fullest[b[0]]) > used(fullest[a[0]]) ? b : a));
  const [rejected, remedy] = resource === 'writes' ? ['Additional writes', 'Write less often'] : ['Writes that add data', 'Delete keys'];
  const raise =
    resource === 'share'
      ? html`restart the members with a larger <code>--quota-backend-bytes</code>`
      : html`raise the limit with <code>mooring quota set</code>`;
  return [
    {
      tone: 'warn',
      title: `The ${fullest.quota} has used ${Math.floor(100 * fullest.fraction)}% of its ${limit}`,
      advice: html`${rejected} ${fullest.fraction >= 1 ? 'are rejected' : 'will be rejected at the limit'}.
      ${remedy}, or ${session.root ? raise : 'ask an administrator to raise the limit'}.
      ${others.length > 0 ? `${plural(others.length, 'other quota is', 'other quotas are')} also full or nearly full.` : nothing}`,
    },
  ];
}

/**
 * The fullest rows of `mooring quota`. Shows nothing if the user has no quotas.
 *
 * @param {import('../../lib/query.js').Query<Report>} report
 */
export function quotasCard(report) {
  if (!report.value) return report.error ? card({ title: 'Quotas' }, failure(report.error)) : nothing;
  const { quotas, invalid } = report.value;
  const ignored = invalid.map(({ key, reason }) =>
    notice('warn', 'An invalid quota is ignored', html`<p><span class="mono">${key}</span>: ${reason}</p>`),
  );
  if (quotas.length === 0) return ignored;
  const hint = quotas.length > MAX_ROWS ? `The fullest ${MAX_ROWS} of ${count(quotas.length)}` : 'Fullest first';
  return html`${ignored} ${staleNotice(report)}
  ${card({ title: 'Quotas', hint, flush: true }, quotaTable(quotas.slice(0, MAX_ROWS)))}`;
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

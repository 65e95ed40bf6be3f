import { html, nothing } from 'lit';
import { count, duration } from '../../lib/format.js';
import { badge, card, table } from '../../ui/parts.js';
import { isIsolatedReplica } from './model.js';

/**
 * @typedef {object} Replica the optional fields depend on its state
 * @property {string} id changes at each startup
 * @property {string} name
 * @property {boolean} self
 * @property {string[]} clientUrls
 * @property {'starting' | 'up' | 'silent' | 'stopped' | 'lost'} state
 * @property {number} [lag]
 * @property {number} [staleSeconds] how long it has been lagging or without a leader
 * @property {string} [engine]
 * @property {number} [revision]
 * @property {number} [keys]
 * @property {number} [watchers]
 * @property {number} [uptimeSeconds]
 * @property {import('../overview/dangers.js').Danger[]} [dangers]
 * @property {import('../overview/traffic.js').Traffic} [traffic]
 */

const STATES = /** @type {const} */ ({
  starting: ['Starting', 'info'],
  up: ['Up', 'ok'],
  silent: ['Unresponsive', 'warn'],
  stopped: ['Stopped', 'info'],
  lost: ['Lost', 'warn'],
});

const UNKNOWN = html`<span class="muted">–</span>`;

/**
 * The read replicas, or nothing if the cluster has none.
 *
 * @param {{members: {leader: boolean}[], replicas: Replica[]}} cluster
 * @param {boolean} stale whether the cluster could not be read again
 */
export function replicasCard({ members, replicas }, stale) {
  if (replicas.length === 0) return nothing;
  const isolated = isIsolatedReplica({ members, replicas });
  return card(
    { title: 'Read replicas', hint: 'They do not affect the quorum', flush: true },
    table({
      label: 'Read replicas',
      rows: replicas,
      key: (replica) => replica.id,
      columns: [
        { title: 'Name', wide: true, cell: (replica) => `${replica.name}${replica.self ? ', serving this console' : ''}` },
        { title: 'State', cell: (replica) => (stale || (isolated && !replica.self) ? badge('Unknown') : stateBadge(replica)) },
        { title: 'Client URL', optional: true, cell: ({ clientUrls }) => clientUrls.map((url) => html`<div class="mono">${url}</div>`) },
        { title: 'Engine', optional: true, cell: ({ engine }) => engine ?? UNKNOWN },
        { title: 'Lag', numeric: true, cell: ({ lag }) => (lag === undefined ? UNKNOWN : count(lag)) },
        { title: 'Watchers', numeric: true, optional: true, cell: ({ watchers }) => (watchers === undefined ? UNKNOWN : count(watchers)) },
      ],
    }),
  );
}

/** @param {Replica} replica */
function stateBadge({ state, staleSeconds }) {
  const [label, tone] = STATES[state];
  return staleSeconds ? badge(`Stale for ${duration(staleSeconds)}`, 'warn') : badge(label, tone);
}

import { nothing } from 'lit';
import { badge, card, table } from '../../ui/parts.js';

/**
 * @typedef {object} Region
 * @property {string} name
 * @property {'connected' | 'lost' | 'unknown'} state
 * @property {string[]} processes the names of its members and read replicas
 */

const STATES = /** @type {const} */ ({
  connected: ['Connected', 'ok'],
  lost: ['Lost', 'warn'],
});

/**
 * The regions, or nothing if the cluster has none.
 *
 * @param {{regions?: Region[]}} cluster
 * @param {boolean} stale whether the cluster could not be read again
 */
export function regionsCard({ regions = [] }, stale) {
  if (regions.length === 0) return nothing;
  return card(
    { title: 'Regions', hint: 'A lost region’s instances stay listed', flush: true },
    table({
      label: 'Regions',
      rows: regions,
      key: (region) => region.name,
      columns: [
        { title: 'Name', cell: ({ name }) => name },
        { title: 'State', cell: ({ state }) => stateBadge(stale ? 'unknown' : state) },
        { title: 'Members and replicas', wide: true, cell: ({ processes }) => processes.join(', ') },
      ],
    }),
  );
}

/** @param {Region['state']} state */
function stateBadge(state) {
  if (state === 'unknown') return badge('Unknown');
  const [label, tone] = STATES[state];
  return badge(label, tone);
}

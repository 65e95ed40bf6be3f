import { html, nothing } from 'lit';
import { post } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { compact, count, size } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { session } from '../../lib/session.js';
import { badge, card, segmented, table } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { quiet } from './raft.js';

/**
 * @typedef {object} Client
 * @property {string} user
 * @property {string} address
 * @property {number} requests_per_second
 * @property {number} received_bytes_per_second
 * @property {number} sent_bytes_per_second
 * @property {number} watchers
 * @property {number} connections
 * @property {number} rejections_per_second
 */
/** @typedef {{clients: Client[], missing: {member: string, reason: string}[]}} Busiest */

const REFRESH_MS = 3000;

/** @type {[string, string][]} */
const SORTS = [
  ['bytes', 'Bytes'],
  ['requests', 'Requests'],
  ['watchers', 'Watchers'],
  ['connections', 'Connections'],
  ['rejections', 'Rejections'],
];

/** The table of `mooring top`. Requires the root role. */
class BusiestClients extends Element {
  /** @type {Query<Busiest>} */
  #busiest = new Query(this);
  #sort = 'bytes';

  connectedCallback() {
    super.connectedCallback();
    this.poll(REFRESH_MS, () => this.#busiest.refresh(this.#read));
  }

  /** @type {(signal: AbortSignal) => Promise<Busiest>} */
  #read = (signal) => post('clients', { sort: this.#sort }, { signal });

  /** @param {string} sort */
  #sortBy(sort) {
    this.#sort = sort;
    this.#busiest.load(this.#read);
    this.requestUpdate();
  }

  render() {
    const actions = segmented('Sort by', SORTS, this.#sort, (sort) => this.#sortBy(sort));
    return card(
      { title: 'Busiest clients', hint: 'All members, last 10 to 20 seconds', actions, flush: true },
      show(this.#busiest, ({ clients, missing }) => html`${missingNote(missing)}${clientTable(clients)}`),
    );
  }
}

/**
 * Not a banner, because the page already has one for unreachable members.
 *
 * @param {Busiest['missing']} missing
 */
function missingNote(missing) {
  if (missing.length === 0) return nothing;
  const reasons = missing.map(({ member, reason }) => `Member ${member} ${reason}.`).join(' ');
  return html`<p class="list-end muted">Some clients are not included. ${reasons}</p>`;
}

/** @param {Client} client */
function address({ user, address }) {
  const own = user === session.user && address === session.address;
  return html`<span class="mono">${address || 'Unix socket'}</span> ${own ? badge('Includes this console') : nothing}`;
}

/** A connection has no user, so it counts in the anonymous row of its address. @param {Client} client */
function connections({ user, connections }) {
  return user ? html`<span class="muted" title="Counted per address, in its Anonymous row">–</span>` : count(connections);
}

/** @param {Client[]} clients */
function clientTable(clients) {
  if (clients.length === 0) return quiet('check', 'No client traffic.');
  return table({
    label: 'Busiest clients',
    rows: clients,
    key: (client) => `${client.address} ${client.user}`,
    columns: [
      { title: 'User', cell: (client) => client.user || html`<span class="muted">Anonymous</span>` },
      { title: 'Address', wide: true, cell: address },
      { title: 'Requests/s', numeric: true, cell: (client) => compact(client.requests_per_second) },
      { title: 'Received/s', numeric: true, cell: (client) => size(Math.round(client.received_bytes_per_second)) },
      { title: 'Sent/s', numeric: true, cell: (client) => size(Math.round(client.sent_bytes_per_second)) },
      { title: 'Watchers', numeric: true, cell: (client) => count(client.watchers) },
      { title: 'Connections', numeric: true, cell: connections },
      { title: 'Rejections/s', numeric: true, cell: (client) => compact(client.rejections_per_second) },
    ],
  });
}

customElements.define('mc-busiest-clients', BusiestClients);

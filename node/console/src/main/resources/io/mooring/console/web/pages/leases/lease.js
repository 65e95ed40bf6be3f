import { html, nothing } from 'lit';
import { ApiError, rpc } from '../../lib/api.js';
import { decimalId } from '../../lib/bytes.js';
import { Element } from '../../lib/element.js';
import { count, duration, plural } from '../../lib/format.js';
import { Query } from '../../lib/query.js';
import { navigate } from '../../lib/router.js';
import { icon } from '../../ui/icons.js';
import { copyButton, empty } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { write } from '../../ui/write.js';
import { keyLink } from '../keys/names.js';
import { expiry, timed } from './parts.js';

/** @typedef {import('./parts.js').Lease & {user: string | null, revocable: boolean, at: number}} Details */

/** @param {import('./parts.js').Lease} lease */
const keyCount = (lease) => `${lease.more ? 'more than ' : ''}${plural(lease.count, 'key')}`;

/** Turns the error for a missing lease into null. @param {unknown} error */
function nullIfGone(error) {
  if (error instanceof ApiError && error.notFound) return null;
  throw error;
}

/** The lease whose id is `hex`, with its keys. */
class LeaseDetails extends Element {
  static properties = { hex: { attribute: false } };

  /** Null if it does not exist. @type {Query<Details | null>} */
  #lease = new Query(this);

  constructor() {
    super();
    this.hex = '';
  }

  firstUpdated() {
    this.poll(1000, () => this.#lease.refresh(this.#read));
  }

  #read = async (/** @type {AbortSignal} */ signal) => {
    if (!/^-?[\da-f]{1,16}$/i.test(this.hex)) {
      throw new Error('Invalid lease ID: expected up to 16 hex digits.');
    }
    return timed('leases/one', { id: decimalId(this.hex) }, signal).catch(nullIfGone);
  };

  render() {
    const lease = this.#lease.value;
    return html`<section class="card" aria-labelledby="lease-name">
      <header class="place">
        <h2 id="lease-name" class="path">Lease <span class="mono">${this.hex}</span></h2>
        ${copyButton(this.hex, 'Copy ID')}
        <div class="row place-actions">
          ${lease?.revocable ? html`<button class="small danger" @click=${() => this.#revoke(lease)}>${icon('trash')} Revoke</button>` : nothing}
        </div>
      </header>
      ${show(this.#lease, (lease) => this.#body(lease))}
    </section>`;
  }

  /** @param {Details | null} lease */
  #body(lease) {
    if (lease === null) return empty('lease', 'Lease not found', 'It has expired, was revoked, or was never granted.');
    return html`<dl class="place-facts">
        <div><dt>Expires in</dt><dd>${expiry(lease, lease.at)}</dd></div>
        <div><dt>Granted TTL</dt><dd>${duration(lease.ttl ?? 0)}</dd></div>
        <div><dt>Attached</dt><dd>${keyCount(lease)}</dd></div>
        ${lease.user ? html`<div><dt>Granted by</dt><dd>${lease.user}</dd></div>` : nothing}
        <div><dt>Decimal ID</dt><dd>${lease.lease}</dd></div>
      </dl>
      ${lease.count === 0
        ? html`<p class="list-end muted">No attached keys are visible to you.</p>`
        : html`<ul class="lease-keys" aria-label="Attached keys">
            ${lease.keys.map((row) => html`<li>${icon('file')} ${keyLink(atob(row.key))}</li>`)}
          </ul>`}
      ${lease.count > lease.keys.length ? html`<p class="list-end muted">Showing the first ${count(lease.keys.length)}</p>` : nothing}`;
  }

  /** @param {Details} lease */
  async #revoke(lease) {
    const body = `This will delete all attached keys (${keyCount(lease)} visible to you). The lease owner will lose its locks and registrations.`;
    const revoked = await write('Could not revoke the lease', () => ({
      question: { title: `Revoke lease ${this.hex}?`, body, action: 'Revoke', danger: true },
      send: async () => {
        const response = await rpc('lease/revoke', { ID: lease.lease }).catch(nullIfGone);
        return response ? 'Revoked' : 'The lease no longer exists';
      },
    }));
    if (revoked && this.isConnected) navigate('leases', {});
  }
}

customElements.define('mc-lease', LeaseDetails);

import { html, nothing } from 'lit';
import { explain, rpc } from '../../lib/api.js';
import { decimalId } from '../../lib/bytes.js';
import { Element } from '../../lib/element.js';
import { count, duration, plural } from '../../lib/format.js';
import { navigate } from '../../lib/router.js';
import { confirm } from '../../ui/dialog.js';
import { icon } from '../../ui/icons.js';
import { copyButton, empty, failure, loading } from '../../ui/parts.js';
import { toast } from '../../ui/toast.js';
import { keyLink } from '../keys/names.js';
import { expiry, timed } from './parts.js';

/** @typedef {import('./parts.js').Lease & {revocable: boolean, at: number}} Details */

/** @param {import('./parts.js').Lease} lease */
const keyCount = (lease) => `${lease.more ? 'more than ' : ''}${plural(lease.count, 'key')}`;

/** The lease whose id is `hex`, with its keys. */
class LeaseDetails extends Element {
  static properties = { hex: { attribute: false }, lease: { state: true }, error: { state: true } };

  constructor() {
    super();
    this.hex = '';
    /** Null if it does not exist. @type {Details | null | undefined} */
    this.lease = undefined;
    /** @type {unknown} */
    this.error = null;
  }

  firstUpdated() {
    if (!/^-?[\da-f]{1,16}$/i.test(this.hex)) {
      this.error = new Error('Invalid lease ID: expected up to 16 hex digits.');
      return;
    }
    this.poll(1000, async () => {
      try {
        this.lease = await timed('leases/one', { id: decimalId(this.hex) }, this.signal);
        this.error = null;
      } catch (error) {
        const gone = explain(error).includes('lease not found');
        if (gone) this.lease = null;
        this.error = gone ? null : error;
      }
    });
  }

  render() {
    const { lease } = this;
    return html`<section class="card" aria-labelledby="lease-name">
      <header class="place">
        <h2 id="lease-name" class="path">Lease <span class="mono">${this.hex}</span></h2>
        ${copyButton(this.hex, 'Copy ID')}
        <div class="row place-actions">
          ${lease?.revocable ? html`<button class="small danger" @click=${() => this.#revoke(lease)}>${icon('trash')} Revoke</button>` : nothing}
        </div>
      </header>
      ${this.error ? html`<div class="place-body">${failure(this.error)}</div>` : this.#body()}
    </section>`;
  }

  #body() {
    const { lease } = this;
    if (lease === undefined) return loading();
    if (lease === null) return empty('lease', 'Lease not found', 'It has expired, was revoked, or was never granted.');
    return html`<dl class="place-facts">
        <div><dt>Expires in</dt><dd>${expiry(lease, lease.at)}</dd></div>
        <div><dt>Granted TTL</dt><dd>${duration(lease.ttl ?? 0)}</dd></div>
        <div><dt>Attached</dt><dd>${keyCount(lease)}</dd></div>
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
    if (!(await confirm({ title: `Revoke lease ${this.hex}?`, body, action: 'Revoke', danger: true }))) return;
    try {
      await rpc('lease/revoke', { ID: lease.lease });
      toast('Revoked', 'ok');
      navigate('leases', {});
    } catch (error) {
      toast(`Could not revoke the lease. ${explain(error)}`, 'bad');
    }
  }
}

customElements.define('mc-lease', LeaseDetails);

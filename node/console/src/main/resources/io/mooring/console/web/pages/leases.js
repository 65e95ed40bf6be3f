import { html, nothing } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import { hexId } from '../lib/bytes.js';
import { Page } from '../lib/element.js';
import { href, navigate } from '../lib/router.js';
import { pageHeader, searchBox } from '../ui/parts.js';
import { resolve } from './keys/names.js';
import './leases/lease.js';
import './leases/lists.js';

const TITLE = 'Leases, locks and elections';

/** The leases that a text may name, in hex. A short number can be hex or decimal. @param {string} text */
function leaseIds(text) {
  const hex = /^-?[\da-f]{1,16}$/i.test(text) ? [text] : [];
  const decimal = /^-?\d{1,20}$/.test(text) && BigInt(text) < 2n ** 64n ? [hexId(text)] : [];
  return [...new Set([...hex, ...decimal])];
}

/**
 * The page of leases, locks and elections. Its link names a `lease`, or a `lock` with its
 * `permits`, or else the key `prefix` of the lists and whether all `numbers` count `requests`.
 */
class LeasesPage extends Page {
  /** Changes some parameters; an empty one is removed. @param {Record<string, string>} change */
  #go(change) {
    const params = Object.entries({ ...Object.fromEntries(this.params), ...change }).filter(([, value]) => value);
    navigate('leases', Object.fromEntries(params), { replace: true });
  }

  render() {
    const lease = this.params.get('lease');
    const lock = this.params.get('lock');
    const back = pageHeader(TITLE, html`<a href=${href('leases', {})}>Back to all leases</a>`);
    if (lease) return html`${back}${keyed(lease, html`<mc-lease .hex=${lease}></mc-lease>`)}`;
    if (lock) {
      const permits = Math.max(1, parseInt(this.params.get('permits') ?? '') || 1);
      const change = (/** @type {CustomEvent<string>} */ event) => this.#go({ permits: event.detail });
      return html`${back}${keyed(lock, html`<mc-queue .name=${resolve(lock)} .permits=${permits} @permits=${change}></mc-queue>`)}`;
    }
    const typed = this.params.get('prefix') ?? '';
    const numbered = this.params.get('numbers') === 'requests';
    const search = searchBox('Key prefix or lease ID', typed, (prefix) => this.#go({ prefix }));
    return html`${pageHeader(TITLE, 'Lock holders, waiters and upcoming lease expirations', search)}
      ${leaseIds(typed).map(
        (id) => html`<p class="lease-offer"><a href=${href('leases', { lease: id })}>Open lease <span class="mono">${id}</span></a>${id === typed ? nothing : ` (decimal ${typed})`}</p>`,
      )}
      <mc-lease-lists .start=${resolve(typed)} .numbered=${numbered} @numbered=${() => this.#go({ numbers: numbered ? '' : 'requests' })}></mc-lease-lists>`;
  }
}

customElements.define('mc-leases-page', LeasesPage);

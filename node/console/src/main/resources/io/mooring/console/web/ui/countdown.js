import { html, nothing } from 'lit';
import { Element } from '../lib/element.js';
import { duration } from '../lib/format.js';
import { session } from '../lib/session.js';
import { meter } from './parts.js';

/** The time that a lease has left. Clients renew at a third of it, so less than that is a warning. */
class Countdown extends Element {
  static properties = { until: { attribute: false }, total: { attribute: false } };

  constructor() {
    super();
    /** The end, by the clock of performance.now(). */
    this.until = 0;
    /** The whole time in seconds; 0 for no bar. */
    this.total = 0;
  }

  connectedCallback() {
    super.connectedCallback();
    this.poll(500, () => this.requestUpdate());
  }

  render() {
    // Renewals are not seen without a connection.
    if (session.lostSince) return html`<span class="left muted">Unknown</span>`;
    const left = Math.max(0, (this.until - performance.now()) / 1000);
    const share = left / this.total;
    return html`${this.total > 0 ? meter(share, 'Time left', share < 1 / 3 ? 'warn' : 'accent') : nothing}
      <span class="left">${duration(Math.ceil(left))}</span>`;
  }
}

customElements.define('mc-countdown', Countdown);

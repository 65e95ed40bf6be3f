import { html, nothing } from 'lit';
import { escape, utf8 } from '../../lib/bytes.js';
import { count, plural } from '../../lib/format.js';
import { href } from '../../lib/router.js';
import { notice } from '../../ui/parts.js';
import { frameworkName, serviceLink } from './labels.js';

/** @import { Control, Instances, Services } from './model.js' */

/**
 * What needs an operator's eye. A part is absent while it is not known.
 *
 * @typedef {object} Findings
 * @property {Instances} [held]
 * @property {{total: number, skipped: {key: string, framework: string, reason: string}[]}} [skipped]
 * @property {{total: number, controls: Control[]}} [orphaned]
 */

/**
 * @param {Services} services
 * @param {Findings} findings
 * @param {(control: Control) => void} undrain
 */
export function notices(services, { held, skipped, orphaned }, undrain) {
  const drains = orphaned?.controls.filter((control) => control.drain) ?? [];
  return html`
    ${services.incomplete
      ? notice(
          'bad',
          'The catalog is incomplete',
          html`It has reached its memory limit, so some instances are missing from this page and from DNS. Raise
          <code>--catalogue-max-bytes</code>, or give the member more heap.`,
        )
      : nothing}
    ${held?.total
      ? notice(
          'warn',
          `The expiry guard is keeping ${plural(held.total, 'instance')}`,
          html`Many leases were due to expire at the same time, which suggests a network partition. These instances
            remain listed past their TTL, but may no longer be running.
          ${items('Show instances', held.total, held.instances, ({ service, id, address }) =>
              html`<span class="mono">${address || id}</span> of
                <a href=${serviceLink(service)}>${service}</a>`,
          )}`,
        )
      : nothing}
    ${skipped?.total
      ? notice(
          'warn',
          `${plural(skipped.total, 'value')} under the registry prefixes could not be decoded`,
          items('Show skipped keys', skipped.total, skipped.skipped, ({ key, framework, reason }) =>
              html`<a class="mono" href=${href('keys', { key: escape(utf8(key)) })}>${key}</a>
                (${frameworkName(framework)}): ${reason}`,
          ),
        )
      : nothing}
    ${drains.length
      ? notice(
          'info',
          'Some drained instances have left. They will still be drained if they register again.',
          items('Show instances', drains.length, drains, (control) =>
              html`<span class="mono">${control.id}</span> of ${control.service}
                <button class="small" aria-label="Undrain ${control.id}" @click=${() => undrain(control)}>
                  Undrain
                </button>`,
          ),
        )
      : nothing}
  `;
}

/**
 * A list that is folded away.
 *
 * @template T
 * @param {string} summary
 * @param {number} total
 * @param {T[]} first
 * @param {(item: T) => unknown} line
 */
function items(summary, total, first, line) {
  return html`<details class="findings">
    <summary>${summary}</summary>
    <ul>
      ${first.map((item) => html`<li>${line(item)}</li>`)}
      ${total > first.length ? html`<li>and ${count(total - first.length)} more</li>` : nothing}
    </ul>
  </details>`;
}

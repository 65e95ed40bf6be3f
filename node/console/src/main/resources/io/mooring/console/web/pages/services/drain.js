import { html, nothing } from 'lit';
import { explain } from '../../lib/api.js';
import * as catalogue from '../../lib/catalogue.js';
import { session } from '../../lib/session.js';
import { confirm } from '../../ui/dialog.js';
import { notice } from '../../ui/parts.js';
import { toast } from '../../ui/toast.js';
import { frameworkName } from './labels.js';

/** @import { Instance } from './model.js' */

/**
 * Asks, and then takes an instance out of service.
 *
 * @param {Instance} instance
 */
export async function drain({ service, id, address, framework, status, ownerObeys }) {
  const name = address || id;
  const last = status === 'UP' && (await countUp(service)) === 1;
  let reason = '';
  const confirmed = await confirm({
    title: `Drain ${name}?`,
    body: html`<div class="stack">
      <p>
        The instance keeps running, but DNS and the catalog stop routing <strong>${service}</strong>
        traffic to it until you undrain it, even if it registers again.
      </p>
      ${ownerObeys
        ? nothing
        : notice(
            'warn',
            'Some clients will still send it traffic',
            `${frameworkName(framework)} clients read the instance’s key directly, and draining does not change that key. To stop their traffic, stop the instance.`,
          )}
      ${last ? notice('bad', 'This is the last healthy instance of the service') : nothing}
      <label class="field">
        Reason (optional)
        <input
          name="reason"
          maxlength="200"
          autocomplete="off"
          @input=${(/** @type {InputEvent} */ event) => (reason = /** @type {HTMLInputElement} */ (event.target).value)}
        />
      </label>
    </div>`,
    action: 'Drain',
    danger: true,
  });
  if (confirmed) {
    await send('drain', { service, id, reason, by: session.user || 'console' }, `Drained ${name}`);
  }
}

/**
 * The number of a service's instances that are up, whatever the page filters; -1 if it is unknown.
 *
 * @param {string} service
 */
function countUp(service) {
  return catalogue.list('instances', { service, status: 'UP', limit: 1 }).then(
    (list) => list.total,
    () => -1,
  );
}

/**
 * Asks, and then puts an instance back into service.
 *
 * @param {{service: string, id: string, address?: string | null}} instance
 */
export async function undrain({ service, id, address }) {
  const name = address || id;
  const confirmed = await confirm({
    title: `Undrain ${name}?`,
    body: html`<p>The instance will receive <strong>${service}</strong> traffic again while it is up.</p>`,
    action: 'Undrain',
  });
  if (confirmed) {
    await send('undrain', { service, id }, `Undrained ${name}`);
  }
}

/**
 * @param {string} path
 * @param {object} body
 * @param {string} done
 */
export async function send(path, body, done) {
  try {
    await catalogue.change(path, body);
    toast(done, 'ok');
  } catch (error) {
    toast(`Could not ${path} the instance. ${explain(error)}`, 'bad');
  }
}

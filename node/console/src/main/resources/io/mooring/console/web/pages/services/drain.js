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
        It keeps running, but DNS and the catalogue stop offering it for <strong>${service}</strong>
        until you undrain it, also if it registers again.
      </p>
      ${ownerObeys
        ? nothing
        : notice(
            'warn',
            'Its framework’s own clients still see it',
            `They read the key that ${frameworkName(framework)} wrote, which a drain does not change. To keep them away, stop the instance.`,
          )}
      ${last ? notice('bad', 'It is the last instance that is up') : nothing}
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
    await send('drain', { service, id, reason, by: session.user || 'console' }, `${name} is drained`);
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
    body: html`<p>Whenever it is up, it gets traffic for <strong>${service}</strong> again.</p>`,
    action: 'Undrain',
  });
  if (confirmed) {
    await send('undrain', { service, id }, `${name} is no longer drained`);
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
    toast(`Could not ${path}. ${explain(error)}`, 'bad');
  }
}

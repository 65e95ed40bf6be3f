import { html } from 'lit';
import { change } from '../../lib/catalogue.js';
import { confirm } from '../../ui/dialog.js';
import { ask } from '../../ui/form.js';
import { toast } from '../../ui/toast.js';
import { send } from './drain.js';

/** @import { Instance } from './model.js' */

/**
 * Asks for an instance that cannot register itself, and adds it.
 *
 * @param {string} service the one that is selected, or empty
 */
export function add(service) {
  return ask({
    title: 'Add an instance',
    text: 'Register a database or another application that does not register itself. The instance is up while its health checks pass.',
    fields: [
      { name: 'service', label: 'Service', value: service, required: true },
      { name: 'endpoint', label: 'Endpoint', placeholder: 'postgres://10.0.0.7:5432', required: true },
      { name: 'url', label: 'Health check URL (optional)', placeholder: 'tcp://10.0.0.7:5432', hint: 'An http, https, tcp, grpc or grpcs URL' },
      { name: 'interval', label: 'Check interval', value: '10s' },
      { name: 'ttl', label: 'TTL (optional)', placeholder: '30s', hint: 'For an instance that sends heartbeats, for example from a script' },
    ],
    action: 'Add',
    submit: async ({ service, endpoint, url, interval, ttl }) => {
      const checks = [...(url ? [{ url, interval }] : []), ...(ttl ? [{ ttl }] : [])];
      await change('register', { service, endpoints: [endpoint], checks });
      toast(`Added to ${service}`, 'ok');
    },
  });
}

/**
 * Asks, and then deregisters an instance.
 *
 * @param {Instance} instance
 */
export async function remove({ service, id, address }) {
  const name = address || id;
  const confirmed = await confirm({
    title: `Remove ${name}?`,
    body: html`<p>This will deregister the instance and its health checks from <strong>${service}</strong>.</p>`,
    action: 'Remove',
    danger: true,
  });
  if (confirmed) {
    await send('deregister', { service, id }, `Removed ${name}`);
  }
}

/**
 * Asks for an operator's weight, and sets it.
 *
 * @param {Instance} instance
 */
export function weigh({ service, id, address, weight, control, ownerObeys }) {
  const name = address || id;
  return ask({
    title: `Weight of ${name}`,
    text: html`The weight sets this instance’s relative share of <strong>${service}</strong> traffic. It is currently ${weight}.
      ${ownerObeys ? '' : 'A change applies only to DNS and the catalog. Clients that read the instance’s key directly ignore it.'}`,
    fields: [
      {
        name: 'weight',
        label: 'Weight',
        value: String(control?.weight ?? ''),
        pattern: '[1-9][0-9]{0,8}',
        hint: 'A positive integer. Leave empty to use the registered weight.',
      },
    ],
    action: 'Save',
    submit: async ({ weight }) => {
      await change('weight', { service, id, weight });
      toast(`Updated the weight of ${name}`, 'ok');
    },
  });
}

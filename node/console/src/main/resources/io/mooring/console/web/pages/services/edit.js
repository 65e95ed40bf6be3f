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
    text: 'For a database, or a program that does not register itself. It is up while its checks pass.',
    fields: [
      { name: 'service', label: 'Service', value: service, required: true },
      { name: 'endpoint', label: 'Endpoint', placeholder: 'postgres://10.0.0.7:5432', required: true },
      { name: 'url', label: 'Probe (optional)', placeholder: 'tcp://10.0.0.7:5432', hint: 'An http, https, tcp, grpc or grpcs URL' },
      { name: 'interval', label: 'Interval of the probe', value: '10s' },
      { name: 'ttl', label: 'TTL (optional)', placeholder: '30s', hint: 'For an instance that a script renews' },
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
    body: html`<p>It leaves <strong>${service}</strong> with its checks, until it is registered again.</p>`,
    action: 'Remove',
    danger: true,
  });
  if (confirmed) {
    await send('deregister', { service, id }, `${name} is removed`);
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
    text: html`Its share of the traffic for <strong>${service}</strong>, relative to the other weights. It is now ${weight}.
      ${ownerObeys ? '' : 'Only DNS and the catalogue follow a change: its framework’s own clients do not.'}`,
    fields: [
      {
        name: 'weight',
        label: 'Weight',
        value: String(control?.weight ?? ''),
        pattern: '[1-9][0-9]{0,8}',
        hint: 'A whole number from 1. Empty gives it the weight that it has registered.',
      },
    ],
    action: 'Save',
    submit: async ({ weight }) => {
      await change('weight', { service, id, weight });
      toast(`The weight of ${name} is saved`, 'ok');
    },
  });
}

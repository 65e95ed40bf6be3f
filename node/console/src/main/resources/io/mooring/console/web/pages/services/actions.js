// The changes that an operator can make to instances.

import { html, nothing } from 'lit';
import * as catalogue from '../../lib/catalogue.js';
import { session } from '../../lib/session.js';
import { notice } from '../../ui/parts.js';
import { warning, write } from '../../ui/write.js';
import { drainReason, frameworkName } from './labels.js';
import { rowKey } from './model.js';

/** @import { Control, Instance } from './model.js' */

/**
 * Adds an instance that cannot register itself.
 *
 * @param {string} service the selected service, or empty
 */
export function add(service) {
  return write('Could not add the instance', () => ({
    question: {
      title: 'Add an instance',
      body: `Register a database or another application that does not register itself. The instance
        is up while its health checks pass.`,
      fields: [
        { name: 'service', label: 'Service', value: service, required: true },
        {
          name: 'endpoint',
          label: 'Endpoint',
          placeholder: 'postgres://10.0.0.7:5432',
          required: true,
        },
        {
          name: 'url',
          label: 'Health check URL (optional)',
          placeholder: 'tcp://10.0.0.7:5432',
          hint: 'An http, https, tcp, grpc or grpcs URL',
        },
        { name: 'interval', label: 'Check interval', value: '10s' },
        {
          name: 'ttl',
          label: 'TTL (optional)',
          placeholder: '30s',
          hint: 'For an instance that sends heartbeats, for example from a script',
        },
      ],
      action: 'Add',
    },
    send: async ({ service, endpoint, url, interval, ttl }) => {
      const checks = [
        ...(url ? [{ url, interval: apiDuration(interval) }] : []),
        ...(ttl ? [{ ttl: apiDuration(ttl) }] : []),
      ];
      const { instance } = await catalogue.create({ service, endpoints: [endpoint], checks });
      const earlier = override(instance?.control);
      return earlier
        ? warning(`Added to ${service}. An earlier override still applies: ${earlier}.`)
        : `Added to ${service}`;
    },
  }));
}

/** Also accepts durations as the console prints them, such as "1 min 30 s". @param {string} text */
function apiDuration(text) {
  return text.replace(/\s/g, '').replace('min', 'm');
}

/** @param {Control | null | undefined} control */
function override(control) {
  const parts = [control?.drain && 'drained', control?.weight && `weight ${control.weight}`];
  return parts.filter(Boolean).join(', ');
}

/** @param {Instance} instance */
export function remove(instance) {
  const { service, id, address, control } = instance;
  const name = address || id;
  const kept = override(control);
  return write('Could not remove the instance', async () => {
    const last = await lastHealthyGuard(instance);
    return {
      question: {
        title: `Remove ${name}?`,
        body: html`<div class="stack">
          <p>
            This will deregister the instance and its health checks from <strong>${service}</strong>.
            ${kept ? `Its override (${kept}) is kept, and applies if it is added again.` : nothing}
          </p>
          ${last.notice}
        </div>`,
        action: 'Remove',
        danger: true,
      },
      check: last.check,
      send: async () => {
        const { deleted } = await catalogue.change('deregister', { service, id });
        return deleted ? outcome(`Removed ${name}`, await last.aftermath()) : `${name} is no longer registered`;
      },
    };
  });
}

/** @param {Instance} instance */
export function drain(instance) {
  const { service, id, address, framework, ownerObeys } = instance;
  const name = address || id;
  return write('Could not drain the instance', async () => {
    const last = await lastHealthyGuard(instance);
    const checkUnchanged = unchanged(instance, drainState);
    const direct = `${frameworkName(framework)} clients read the instance’s key directly, and
      draining does not change that key. To stop their traffic, stop the instance.`;
    return {
      question: {
        title: `Drain ${name}?`,
        body: html`<div class="stack">
          <p>
            The instance keeps running, but DNS and the catalog stop routing
            <strong>${service}</strong> traffic to it until you undrain it, even if it registers
            again.
          </p>
          ${ownerObeys
            ? nothing
            : notice('warn', 'Some clients will still send it traffic', direct)}
          ${last.notice}
        </div>`,
        fields: [{ name: 'reason', label: 'Reason (optional)', maxLength: 200 }],
        action: 'Drain',
        danger: true,
      },
      check: () => checkUnchanged().then(last.check),
      send: async ({ reason }) => {
        const body = { service, id, reason, by: session.user || 'console' };
        const response = await catalogue.change('drain', body);
        return outcome(`Drained ${name}`, await last.aftermath(), response.warning);
      },
    };
  });
}

/** @param {Instance | Control} target an instance, or the override of one that is absent */
export function undrain(target) {
  const { service, id } = target;
  const name = ('address' in target && target.address) || id;
  return write('Could not undrain the instance', () => ({
    question: {
      title: `Undrain ${name}?`,
      body: html`The instance will receive <strong>${service}</strong> traffic again while it is
        up.`,
      action: 'Undrain',
    },
    check: 'status' in target ? unchanged(target, drainState) : undefined,
    send: async () => {
      const response = await catalogue.change('undrain', { service, id });
      return response.warning ? warning(response.warning) : `Undrained ${name}`;
    },
  }));
}

/** @param {Instance} instance */
export function weigh(instance) {
  const { service, id, address, weight, control, ownerObeys } = instance;
  const name = address || id;
  const limits = `A change applies to DNS, the catalog and Mooring’s Java clients. Other clients
    that read the instance’s key directly ignore it.`;
  return write('Could not change the weight', () => ({
    question: {
      title: `Weight of ${name}`,
      body: html`The weight sets this instance’s relative share of <strong>${service}</strong>
        traffic. It is currently ${weight}. ${ownerObeys ? '' : limits}`,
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
    },
    check: unchanged(instance, (each) => `its weight is now ${each.weight}`),
    send: async ({ weight }) => {
      const response = await catalogue.change('weight', { service, id, weight });
      return outcome(`Updated the weight of ${name}`, response.warning);
    },
  }));
}

/** @param {string} done @param {(string | undefined)[]} warnings */
function outcome(done, ...warnings) {
  const text = warnings.filter(Boolean).join(' ');
  return text ? warning(`${done}. ${text}`) : done;
}

/**
 * Warns once if a write takes a service's last healthy instance out of service. Another operator
 * can cause that at any time, so there are three chances: `notice` for the dialog, `check` before
 * the write, and `aftermath` after it.
 *
 * @param {Instance} instance
 */
async function lastHealthyGuard(instance) {
  /** @returns {Promise<Instance[]>} */
  const healthy = async () =>
    (await catalogue.list('instances', { service: instance.service, status: 'UP', limit: 2 })).instances;
  const isLast = (/** @type {Instance[]} */ up) => up.length === 1 && up[0].id === instance.id;
  let up = await healthy();
  let warned = isLast(up);
  return {
    notice: warned ? notice('bad', 'This is the last healthy instance of the service') : nothing,
    check: async () => {
      up = await healthy();
      if (!warned && isLast(up)) {
        warned = true;
        throw new Error('It is now the last healthy instance of the service. To continue anyway, try again.');
      }
    },
    // The write has succeeded, so a failed read must not be reported as its error.
    aftermath: async () =>
      !warned && up.length > 0 && (await healthy().catch(() => up)).length === 0
        ? 'The service now has no healthy instances.'
        : undefined,
  };
}

/** @param {Instance} instance */
function drainState(instance) {
  const reason = drainReason(instance);
  return instance.status === 'DRAINED'
    ? `it is now drained${reason && ` (${reason})`}`
    : 'it is no longer drained';
}

/**
 * Returns a check that fails if the instance has changed since the user saw it. The error shows the
 * new state, so a second attempt passes.
 *
 * @param {Instance} instance
 * @param {(instance: Instance) => string} describe the state that the write would replace
 */
function unchanged(instance, describe) {
  const { service, id } = instance;
  let seen = describe(instance);
  return async () => {
    /** @type {{instances: Instance[]}} */
    const { instances } = await catalogue.list('instances', { service, id });
    const current = instances.find((each) => rowKey(each) === rowKey(instance));
    if (current && describe(current) !== seen) {
      seen = describe(current);
      throw new Error(`It has just changed: ${seen}. To replace that change, try again.`);
    }
  };
}

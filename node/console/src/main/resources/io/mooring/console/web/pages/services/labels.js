import { href } from '../../lib/router.js';
import { session } from '../../lib/session.js';
import { badge } from '../../ui/parts.js';
import { query } from './model.js';

/** @import { Filter, Instance, Status } from './model.js' */

/** @type {Record<string, string>} */
const FRAMEWORKS = {
  mooring: 'Mooring',
  api: 'Added manually',
  eureka: 'Eureka',
  consul: 'Consul',
  kratos: 'Kratos',
  kitex: 'Kitex',
  hertz: 'Hertz',
  dubbo: 'Dubbo',
  grpc: 'etcd resolver',
  skydns: 'SkyDNS',
};

/** @type {Record<Status, [string, 'ok' | 'info' | 'bad' | 'warn']>} */
export const STATUSES = {
  UP: ['Up', 'ok'],
  STARTING: ['Starting', 'info'],
  DOWN: ['Down', 'bad'],
  DRAINED: ['Drained', 'warn'],
};

/** An instance that is not up moves to a standby key, which needs a permission of its own. */
export const HIDDEN_INSTANCES =
  'Only instances that you have permission to read are included. Others may be down or drained.';

/** @param {string} framework */
export function frameworkName(framework) {
  return FRAMEWORKS[framework] ?? framework;
}

/** @param {Status} status */
export function statusBadge(status) {
  return badge(...STATUSES[status]);
}

/** @type {Record<string, string>} */
const PROTOCOL_DRAINS = { consul: 'Consul maintenance mode', eureka: 'Out of service in Eureka' };

/**
 * Why an instance is drained; empty if it is not, or if that is unknown.
 *
 * @param {Instance} instance
 */
export function drainReason({ status, control, via }) {
  if (control?.drain) {
    return [control.reason, control.by && `by ${control.by}`].filter(Boolean).join(', ');
  }
  // For other users, a missing override may be one that they cannot read.
  const known = status === 'DRAINED' && (session.root || control);
  return known ? (PROTOCOL_DRAINS[via ?? ''] ?? 'By its application') : '';
}

/**
 * Why an instance is drained, and which of its checks do not pass.
 *
 * @param {Instance} instance
 */
export function statusReasons(instance) {
  const failing = instance.checks
    .filter((check) => check.status !== 'passing')
    .map(({ status, reason }) =>
      instance.status === 'DRAINED' ? `Check ${status}${reason && `: ${reason}`}` : reason,
    );
  return [drainReason(instance), ...failing].filter(Boolean);
}

/**
 * The link to a service, or to all for an empty name. It keeps the filters of the list.
 *
 * @param {string} service
 * @param {Filter} [filter]
 */
export function serviceLink(service, filter) {
  return href('services', query({ service, find: filter?.find ?? '', meta: filter?.meta ?? [] }));
}

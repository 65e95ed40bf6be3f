import { href } from '../../lib/router.js';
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

/** @param {string} framework */
export function frameworkName(framework) {
  return FRAMEWORKS[framework] ?? framework;
}

/** @param {Status} status */
export function statusBadge(status) {
  return badge(...STATUSES[status]);
}

/**
 * Why an instance is drained, or what its checks report that do not pass.
 *
 * @param {Instance} instance
 */
export function statusReason({ control, checks }) {
  const failing = checks.filter((check) => check.status !== 'passing').map((check) => check.reason);
  const parts = control?.drain ? [control.reason, control.by && `by ${control.by}`] : failing;
  return parts.filter(Boolean).join(', ');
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

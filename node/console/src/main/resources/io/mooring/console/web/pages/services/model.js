// What the catalogue's JSON API answers, and how a change of its stream applies to its lists.

/** @typedef {'UP' | 'STARTING' | 'DOWN' | 'DRAINED'} Status */

/**
 * @typedef {object} Service
 * @property {string} name
 * @property {number} instances
 * @property {number} up
 * @property {number} starting
 * @property {number} down
 * @property {number} drained
 * @property {string[]} frameworks
 */

/**
 * @typedef {object} Control
 * @property {string} service
 * @property {string} id
 * @property {string} key
 * @property {boolean} drain
 * @property {number | null} weight
 * @property {string | null} by
 * @property {string | null} reason
 */

/**
 * @typedef {object} Instance
 * @property {string} service
 * @property {string} id
 * @property {string} key
 * @property {string} framework
 * @property {Status} status
 * @property {string | null} address
 * @property {string[]} endpoints
 * @property {string | null} version
 * @property {Record<string, string>} metadata
 * @property {{id: string, ttlSeconds: number | null, remainingMs?: number, held?: boolean, until?: number} | null} lease
 *   `until` is added here: the deadline on the clock of `performance.now`.
 * @property {number} weight
 * @property {number} priority
 * @property {number} modRevision
 * @property {string | null} via the API through which a member has registered it
 * @property {{id: string, url: string | null, intervalMs: number | null, ttlSeconds: number | null, status: string, reason: string}[]} checks
 * @property {boolean} ownerObeys
 * @property {Control | null} control
 */

/**
 * @typedef {object} Change
 * @property {'arrived' | 'left' | 'changed'} type
 * @property {string} time
 * @property {number} revision
 * @property {Instance} instance
 * @property {Instance} [previous]
 * @property {string} [reason] Why the instance left the catalog.
 * @property {string | null} [clientAddress] Where the request that removed it came from.
 */

/** @typedef {{revision: number, incomplete: boolean, total: number, nextPage: string | null}} List */
/** @typedef {List & {services: Service[], totalInstances: number, totalSkipped: number}} Services */
/** @typedef {List & {instances: Instance[]}} Instances */

/**
 * What the link of the page selects.
 *
 * @typedef {object} Filter
 * @property {string} service Empty for all.
 * @property {string} find A part of the names of services.
 * @property {string} search A part of the instances.
 * @property {string} status Empty for all.
 * @property {string[]} meta Each is KEY=VALUE.
 * @property {string} page
 */

/**
 * @param {URLSearchParams} params
 * @returns {Filter}
 */
export function filterOf(params) {
  const text = (/** @type {string} */ name) => params.get(name) ?? '';
  return {
    service: text('service'),
    find: text('find'),
    search: text('search'),
    status: text('status'),
    meta: params.getAll('meta'),
    page: text('page'),
  };
}

/**
 * A query without the empty values; an array gives a name several times.
 *
 * @param {Record<string, string | number | boolean | string[]>} values
 */
export function query(values) {
  return new URLSearchParams(
    Object.entries(values)
      .flatMap(([name, value]) => [value].flat().map((each) => [name, String(each)]))
      .filter(([, value]) => value !== ''),
  );
}

/**
 * The field of a service that counts its instances of a status.
 *
 * @param {string} status
 */
export function countName(status) {
  return /** @type {Lowercase<Status>} */ (status.toLowerCase());
}

/**
 * Identifies and orders the rows of instances. A key would not, because it moves when its instance
 * is drained or fails.
 *
 * @param {Instance} instance
 */
export function rowKey({ service, key }) {
  const standby = /^(\/namespaces\/[^/]+)?\/mooring\/registry\/standby\//;
  return `${service}\0${key.replace(standby, '$1/services/')}`;
}

/**
 * @param {Instance} instance
 * @param {string[]} meta
 */
function hasMetadata(instance, meta) {
  return meta.every((entry) => {
    const at = entry.indexOf('=');
    return instance.metadata[entry.slice(0, at)] === entry.slice(at + 1);
  });
}

/**
 * Whether an instance is of the selected service and has the selected metadata.
 *
 * @param {Instance} instance
 * @param {Filter} filter
 */
export function inScope(instance, filter) {
  return (!filter.service || instance.service === filter.service) && hasMetadata(instance, filter.meta);
}

/**
 * @param {Instance} instance
 * @param {Filter} filter
 */
function matches(instance, filter) {
  const { id, endpoints, version, metadata, status } = instance;
  const search = filter.search.toLowerCase();
  return (
    inScope(instance, filter) &&
    (!filter.status || status === filter.status) &&
    [id, ...endpoints, version ?? '', ...Object.values(metadata)].some((text) =>
      text.toLowerCase().includes(search),
    )
  );
}

/**
 * The instance before and after a change.
 *
 * @param {Change} change
 */
function sides({ type, instance, previous }) {
  return { before: type === 'left' ? instance : previous, after: type === 'left' ? undefined : instance };
}

/**
 * Puts an item into its place in a sorted page, unless that place may be on another page.
 *
 * @template T
 * @param {T[]} items
 * @param {T} item
 * @param {(item: T) => string} order
 * @param {{first: boolean, last: boolean}} page
 */
function insert(items, item, order, page) {
  const next = items.findIndex((each) => order(each) > order(item));
  const at = next < 0 ? items.length : next;
  if ((at > 0 || page.first) && (next >= 0 || page.last)) {
    items.splice(at, 0, item);
  }
}

/**
 * Applies a change to a page of instances.
 *
 * @param {Instances} list
 * @param {Change} change
 * @param {Filter} filter
 */
export function changeInstances(list, change, filter) {
  const { before, after } = sides(change);
  const at = list.instances.findIndex((each) => each.key === before?.key);
  const [old] = at < 0 ? [] : list.instances.splice(at, 1);
  if (before && matches(before, filter)) {
    list.total--;
  }
  if (after && matches(after, filter)) {
    list.total++;
    // A change tells no remaining time.
    const item = old?.lease && old.lease.id === after.lease?.id ? { ...after, lease: old.lease } : after;
    if (old) {
      list.instances.splice(at, 0, item);
    } else {
      const page = { first: !filter.page, last: !list.nextPage };
      insert(list.instances, item, (each) => `${each.service}\0${each.key}`, page);
    }
  }
}

/**
 * Applies a change to the first page of services.
 *
 * @param {Services} list
 * @param {Change} change
 * @param {Filter} filter
 */
export function changeServices(list, change, filter) {
  const { before, after } = sides(change);
  countIn(list, after, 1, filter);
  countIn(list, before, -1, filter);
}

/**
 * @param {Services} list
 * @param {Instance | undefined} instance
 * @param {1 | -1} step
 * @param {Filter} filter
 */
function countIn(list, instance, step, filter) {
  if (
    !instance ||
    !hasMetadata(instance, filter.meta) ||
    !instance.service.toLowerCase().includes(filter.find.toLowerCase())
  ) {
    return;
  }
  list.totalInstances += step;
  const shown = list.services.length;
  let service = list.services.find((each) => each.name === instance.service);
  if (!service) {
    const frameworks = [instance.framework];
    service = { name: instance.service, instances: 0, up: 0, starting: 0, down: 0, drained: 0, frameworks };
    insert(list.services, service, (each) => each.name, { first: true, last: !list.nextPage });
  }
  service.instances += step;
  service[countName(instance.status)] += step;
  if (service.instances <= 0) {
    list.services = list.services.filter((each) => each !== service);
  }
  list.total += list.services.length - shown;
}

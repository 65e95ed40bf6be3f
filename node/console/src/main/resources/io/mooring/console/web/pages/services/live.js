import * as catalogue from '../../lib/catalogue.js';
import { changeInstances, changeServices, inScope, query, rowKey } from './model.js';

/** @import { Change, Filter, Instance, Instances, Services } from './model.js' */


export const SERVICES_STEP = 100;
export const MAX_SERVICES = 1000;
const INSTANCES_LIMIT = 50;
const TIMELINE_LIMIT = 50;
const MAX_PINNED = 10;

/** More changes than this during one request are not replayed; the next request has them. */
const MAX_RECENT = 2000;

/**
 * The lists of the page, kept current. A change of the stream is applied to them at once, so it is
 * seen without a request, and a storm of changes causes none. The lists are also read again at
 * intervals, since the renewal of a lease is no change; the changes that such a list is too old for
 * are then applied again.
 */
export class LiveCatalogue {
  /** @type {Services | null} */
  services = null;
  /** @type {Instances | null} */
  instances = null;
  /** @type {Change[]} The newest first. */
  timeline = [];
  /** Whether the timeline includes the changes from before the stream was opened. */
  timelineLoaded = false;
  /** @type {unknown} Why it does not. */
  timelineError = null;
  /** @type {string[]} The members that did not respond when the timeline was read. */
  unresponsive = [];
  /** @type {unknown} */
  error = null;
  /** When the lists were last read, in milliseconds since 1970. */
  readAt = 0;
  servicesLimit = SERVICES_STEP;

  /** @type {Change[]} The oldest first. */
  #recent = [];
  /** @type {Instance[]} */
  #pinned = [];
  #loading = new AbortController();
  #filter;
  #onUpdate;

  /**
   * @param {Filter} filter
   * @param {() => void} onUpdate
   */
  constructor(filter, onUpdate) {
    this.#filter = filter;
    this.#onUpdate = onUpdate;
  }

  /** @param {Filter} filter */
  select(filter) {
    if (filter.service !== this.#filter.service) {
      this.instances = null;
    }
    this.abort();
    this.#filter = filter;
    this.#pinned = [];
    this.timeline = this.timeline.filter((change) => inScope(change.instance, filter));
    return this.reload();
  }

  /**
   * Keeps an instance on the current page. Pages are sorted by key, which a drain or undrain changes.
   *
   * @param {Instance} instance
   */
  pin(instance) {
    this.#pinned = [...this.#pinned.filter((each) => rowKey(each) !== rowKey(instance)), instance].slice(-MAX_PINNED);
  }

  /** Gives up the requests under way. */
  abort() {
    this.#loading.abort();
    this.#loading = new AbortController();
  }

  /** Forgets the changes so far, which may be of a history that the store has lost, and reloads. */
  restart() {
    this.abort();
    this.#recent = [];
    return this.reload();
  }

  /** Reads everything. The time of the leases comes last, since it has to wait for a leader. */
  async reload() {
    const { signal } = this.#loading;
    this.timelineLoaded = false;
    await this.#load(() => [this.#loadServices(), this.#loadInstances(false), this.#loadTimeline()]);
    if (!signal.aborted) {
      await this.#load(() => [this.#loadInstances(true)]);
    }
  }

  /** Reads the lists that can change without a change in the stream, and retries the timeline. */
  refresh() {
    const retries = () => (this.timelineError ? [this.#loadTimeline()] : []);
    return this.#load(() => [this.#loadServices(), this.#loadInstances(true), ...retries()]);
  }

  /** @param {Change} change */
  apply(change) {
    this.#recent.push(change);
    if (this.#recent.length > 2 * MAX_RECENT) {
      this.#recent = this.#recent.slice(-MAX_RECENT);
    }
    if (this.services && change.revision > this.services.revision) {
      changeServices(this.services, change, this.#filter);
      this.services.services.splice(this.servicesLimit + SERVICES_STEP);
    }
    if (this.instances && change.revision > this.instances.revision) {
      changeInstances(this.instances, change, this.#filter);
      this.instances.instances.splice(2 * INSTANCES_LIMIT);
    }
    if (inScope(change.instance, this.#filter)) {
      const key = changeKey(change);
      const others = this.timeline.filter((each) => each.revision !== change.revision || changeKey(each) !== key);
      this.timeline = [change, ...others].slice(0, TIMELINE_LIMIT);
    }
    this.#onUpdate();
  }

  /** @param {() => Promise<void>[]} start */
  async #load(start) {
    const { signal } = this.#loading;
    try {
      await Promise.all(start().map((part) => part.then(this.#onUpdate)));
      this.error = null;
      this.readAt = Date.now();
    } catch (error) {
      this.error = signal.aborted ? this.error : error;
    }
    this.#onUpdate();
  }

  async #loadServices() {
    const { find, meta } = this.#filter;
    /** @type {Services} */
    const list = await this.#get('services', { search: find, meta, limit: this.servicesLimit });
    this.#since(list.revision).forEach((change) => changeServices(list, change, this.#filter));
    list.services.splice(this.servicesLimit + SERVICES_STEP);
    this.services = list;
  }

  /** @param {boolean} ttl */
  async #loadInstances(ttl) {
    const { service, search, status, meta, page } = this.#filter;
    const selection = { service, search, status, meta, ttl };
    /** @type {Instances} */
    const list = await this.#get('instances', { ...selection, page, limit: INSTANCES_LIMIT });
    if (page || list.nextPage) {
      const isMissing = (/** @type {Instance} */ instance) => list.instances.every((each) => rowKey(each) !== rowKey(instance));
      /** @type {Instances[]} */
      const moved = await Promise.all(
        this.#pinned.filter(isMissing).map(({ service, id }) => this.#get('instances', { ...selection, service, id })),
      );
      moved.forEach(({ instances }) => list.instances.push(...instances.filter(isMissing)));
    }
    const known = new Map(this.instances?.instances.map(({ lease }) => [lease?.id, lease]));
    for (const { lease } of list.instances) {
      if (lease?.remainingMs !== undefined) {
        lease.until = performance.now() + lease.remainingMs;
      } else if (lease && !ttl) {
        Object.assign(lease, known.get(lease.id));
      }
    }
    this.#since(list.revision).forEach((change) => changeInstances(list, change, this.#filter));
    list.instances.splice(2 * INSTANCES_LIMIT);
    this.instances = list;
  }

  /** Has its own error, which a successful read of the other lists does not clear. */
  async #loadTimeline() {
    const { service, meta } = this.#filter;
    const { signal } = this.#loading;
    /** @type {{revision: number, changes: Change[], unresponsive: string[]}} */
    let list;
    try {
      list = await this.#get('changes', { service, meta, limit: TIMELINE_LIMIT });
    } catch (error) {
      this.timelineError = signal.aborted ? this.timelineError : error;
      return;
    }
    this.timelineError = null;
    this.timelineLoaded = true;
    const newer = this.#since(list.revision).filter((change) => inScope(change.instance, this.#filter));
    this.unresponsive = list.unresponsive;
    const all = [...newer.reverse(), ...list.changes];
    this.timeline = [...new Map(all.map((change) => [changeKey(change), change])).values()].slice(0, TIMELINE_LIMIT);
  }

  /** @param {number} revision */
  #since(revision) {
    return this.#recent.filter((change) => change.revision > revision);
  }

  /**
   * @param {string} path
   * @param {Parameters<typeof query>[0]} values
   */
  #get(path, values) {
    return catalogue.list(path, query(values), this.#loading.signal);
  }
}

/** @param {Change} change */
export function changeKey({ revision, type, instance }) {
  return `${revision} ${type} ${instance.key}`;
}

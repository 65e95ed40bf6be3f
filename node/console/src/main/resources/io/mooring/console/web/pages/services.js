import { html, nothing } from 'lit';
import { explain, get } from '../lib/api.js';
import * as catalogue from '../lib/catalogue.js';
import { Page } from '../lib/element.js';
import { plural } from '../lib/format.js';
import { Query } from '../lib/query.js';
import { namespace, navigate } from '../lib/router.js';
import { session } from '../lib/session.js';
import { lines } from '../lib/streams.js';
import { icon } from '../ui/icons.js';
import { notice, pageHeader } from '../ui/parts.js';
import { show, staleNotice } from '../ui/stale.js';
import { add, drain, remove, undrain, weigh } from './services/actions.js';
import { instancesCard } from './services/instances.js';
import { HIDDEN_INSTANCES } from './services/labels.js';
import { serviceList } from './services/list.js';
import { LiveCatalogue, MAX_SERVICES, SERVICES_STEP } from './services/live.js';
import { filterOf, query } from './services/model.js';
import { notices } from './services/notices.js';
import { problemsCard, PROBLEMS_LIMIT } from './services/problems.js';
import './services/timeline.js';
import { watchersCard } from './services/watchers.js';
import { welcome } from './services/welcome.js';

/** @import { Dns } from './services/instances.js' */
/** @import { Filter, Instance } from './services/model.js' */
/** @import { Findings } from './services/notices.js' */

const REFRESH_MS = 2000;
const FINDINGS_MS = 3000;
const FINDINGS_LIMIT = 20;

/** A storm of changes is drawn at most this often. */
const DRAW_MS = 25;

/** The catalogue: services, their instances, and what arrives and leaves. */
class ServicesPage extends Page {
  static properties = { findings: { state: true }, streaming: { state: true } };

  #filter = filterOf(new URLSearchParams());
  #live = new LiveCatalogue(this.#filter, () => this.#draw());
  #drawnAt = 0;
  #drawing = false;
  #revealed = '';
  /** @type {Query<catalogue.Problems>} */
  #problems = new Query(this);
  /** @type {Query<Dns>} */
  #dns = new Query(this);
  /** @type {Query<import('./services/watchers.js').Watchers>} */
  #watchers = new Query(this);

  constructor() {
    super();
    /** @type {Findings} */
    this.findings = {};
    this.streaming = true;
  }

  connectedCallback() {
    super.connectedCallback();
    const { signal } = this;
    signal.addEventListener('abort', () => this.#live.abort());
    let opening = true;
    lines(`${catalogue.API}watch`, {
      params: { namespace: namespace() },
      signal,
      onOpen: () => (opening = this.streaming = true),
      onError: () => (this.streaming = false),
      onLine: (line) => {
        if (line.instance) {
          this.#live.apply(line);
        } else if (line.type === 'reset' || (line.type === 'progress' && opening)) {
          // Only a list that is read after the stream has begun leaves no gap.
          opening = false;
          void this.#live.restart();
        }
      },
    });
    this.poll(REFRESH_MS, async () => {
      if (this.hasUpdated) {
        await Promise.all([this.#live.refresh(), this.#loadDetails()]);
      }
    });
    this.poll(FINDINGS_MS, () => this.#loadFindings());
  }

  /** @param {Map<PropertyKey, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('params')) {
      const before = this.#filter.service;
      this.#filter = filterOf(this.params);
      void this.#live.select(this.#filter);
      if (this.#filter.service !== before) {
        void this.#loadDetails();
      }
    }
  }

  /** Scrolls the list, and not the page, to the service that a link names. */
  updated() {
    const { service } = this.#filter;
    const entry = this.querySelector('.service-list li:has([aria-current])');
    const list = entry?.parentElement;
    if (list && service !== this.#revealed) {
      this.#revealed = service;
      const { top, bottom } = entry.getBoundingClientRect();
      const frame = list.getBoundingClientRect();
      list.scrollTop += Math.max(0, bottom - frame.bottom) + Math.min(0, top - frame.top);
    }
  }

  #draw() {
    if (this.#drawing) {
      return;
    }
    this.#drawing = true;
    setTimeout(
      () => {
        this.#drawing = false;
        this.#drawnAt = performance.now();
        this.requestUpdate();
      },
      this.#drawnAt + DRAW_MS - performance.now(),
    );
  }

  async #loadDetails() {
    const { service } = this.#filter;
    if (service) {
      const read = (/** @type {string} */ path) => async (/** @type {AbortSignal} */ signal) => {
        const response = await get(path, { namespace: namespace(), service }, { signal });
        return { ...response, service };
      };
      await this.#dns.refresh(read('dns'));
      await this.#watchers.refresh(read('watchers'));
    }
  }

  /** Each is a supplement, which a user may lack the permission for. */
  async #loadFindings() {
    const list = (/** @type {string} */ path, /** @type {Record<string, boolean>} */ values) =>
      catalogue.list(path, query({ ...values, limit: FINDINGS_LIMIT }), this.signal).catch(() => undefined);
    await this.#problems.refresh((signal) =>
      catalogue.list('problems', { limit: PROBLEMS_LIMIT }, signal),
    );
    const [skipped, orphaned] = await Promise.all([list('skipped', {}), list('controls', { orphaned: true })]);
    this.findings = { ...this.findings, skipped, orphaned };
    const held = await list('instances', { held: true });
    this.findings = { ...this.findings, held };
  }

  /**
   * Changes the link of the page. Typing replaces the entry of the browser's history.
   *
   * @param {Partial<Filter>} changes
   */
  #select = (changes) => {
    const typing = 'find' in changes || 'search' in changes;
    navigate('services', query({ ...this.#filter, page: '', ...changes }), { replace: typing });
  };

  #showMore = () => {
    this.#live.servicesLimit = Math.min(MAX_SERVICES, this.#live.servicesLimit + 3 * SERVICES_STEP);
    void this.#live.refresh();
  };

  /** @param {Promise<unknown>} action @param {Instance} [moving] an instance whose key it may change */
  async #after(action, moving) {
    if (moving) {
      this.#live.pin(moving);
    }
    await action;
    await Promise.all([this.#live.refresh(), this.#loadFindings()]);
  }

  render() {
    const { services, error, readAt } = this.#live;
    const { find, meta, service } = this.#filter;
    const filtered = find !== '' || meta.length > 0;
    const summary =
      services &&
      `${plural(services.totalInstances, 'instance')} in ${plural(services.total, 'service')}`;
    const subtitle = summary && `${summary}${filtered ? ' (filtered)' : ''}${session.root ? '' : `. ${HIDDEN_INSTANCES}`}`;
    const adding = html`<button @click=${() => this.#after(add(service))}>${icon('plus')} Add instance</button>`;
    const lists = { value: services ?? undefined, error, readAt };
    return html`
      ${pageHeader('Services', subtitle, services && adding)}
      <div class="stack">${show(lists, (services) => this.#content(services, filtered))}</div>
    `;
  }

  /** Without it, a failed read would look as if all services were healthy. */
  #problemsNotice() {
    const { value, error } = this.#problems;
    return error && !value ? notice('warn', 'Unhealthy services could not be listed', explain(error)) : staleNotice(this.#problems);
  }

  /** @param {import('./services/model.js').Services} services @param {boolean} filtered */
  #content(services, filtered) {
    const { instances, timeline, timelineLoaded, timelineError, error } = this.#live;
    const filter = this.#filter;
    const [dns, watchers] = [this.#dns.value, this.#watchers.value];
    const history = html`<mc-timeline .changes=${timeline} .service=${filter.service}
      .loaded=${timelineLoaded} .error=${timelineError} .live=${this.streaming} .unresponsive=${this.#live.unresponsive}></mc-timeline>`;
    // If the lists have failed too, their notice covers the whole page.
    return html`
      ${error ? nothing : this.#problemsNotice()} ${problemsCard(this.#problems.value)}
      ${notices(services, this.findings, (control) => this.#after(undrain(control)))}
      ${services.total === 0 && !filtered && !filter.service
        ? html`${welcome()} ${timeline.length || timelineError ? history : nothing}`
        : html`<div class="services-layout">
            ${serviceList(services, filter, this.#select, this.#showMore)}
            <div class="stack">
              ${instancesCard(instances, filter, {
                error,
                dns: dns?.service === filter.service ? dns : null,
                select: this.#select,
                drain: (instance) => this.#after(drain(instance), instance),
                undrain: (instance) => this.#after(undrain(instance), instance),
                weigh: (instance) => this.#after(weigh(instance)),
                remove: (instance) => this.#after(remove(instance)),
              })}
              ${watchers?.service === filter.service
                ? html`${error ? nothing : staleNotice(this.#watchers)} ${watchersCard(watchers)}`
                : nothing}
              ${history}
            </div>
          </div>`}
    `;
  }
}

customElements.define('mc-services-page', ServicesPage);

import { html, nothing } from 'lit';
import { get } from '../lib/api.js';
import * as catalogue from '../lib/catalogue.js';
import { Page } from '../lib/element.js';
import { plural } from '../lib/format.js';
import { namespace, navigate } from '../lib/router.js';
import { lines } from '../lib/streams.js';
import { icon } from '../ui/icons.js';
import { failure, loading, pageHeader } from '../ui/parts.js';
import { staleNotice } from '../ui/stale.js';
import { drain, undrain } from './services/drain.js';
import { add, remove, weigh } from './services/edit.js';
import { instancesCard } from './services/instances.js';
import { serviceList } from './services/list.js';
import { LiveCatalogue, MAX_SERVICES, SERVICES_STEP } from './services/live.js';
import { filterOf, query } from './services/model.js';
import { notices } from './services/notices.js';
import { problemsCard, PROBLEMS_LIMIT } from './services/problems.js';
import './services/timeline.js';
import { watchersCard } from './services/watchers.js';
import { welcome } from './services/welcome.js';

/** @import { Dns } from './services/instances.js' */
/** @import { Filter } from './services/model.js' */
/** @import { Findings } from './services/notices.js' */

const REFRESH_MS = 2000;
const FINDINGS_MS = 3000;
const FINDINGS_LIMIT = 20;

/** A storm of changes is drawn at most this often. */
const DRAW_MS = 25;

/** The catalogue: services, their instances, and what arrives and leaves. */
class ServicesPage extends Page {
  static properties = { findings: { state: true }, problems: { state: true }, dns: { state: true }, watchers: { state: true } };

  #filter = filterOf(new URLSearchParams());
  #live = new LiveCatalogue(this.#filter, () => this.#draw());
  #drawnAt = 0;
  #drawing = false;
  #revealed = '';

  constructor() {
    super();
    /** @type {Findings} */
    this.findings = {};
    /** @type {Dns | null} */
    this.dns = null;
    /** @type {catalogue.Problems | undefined} */
    this.problems = undefined;
    /** @type {import('./services/watchers.js').Watchers | null} */
    this.watchers = null;
  }

  connectedCallback() {
    super.connectedCallback();
    const { signal } = this;
    signal.addEventListener('abort', () => this.#live.abort());
    let opening = true;
    lines(`${catalogue.API}watch`, {
      params: { namespace: namespace() },
      signal,
      onOpen: () => (opening = true),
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
      // The page tells of a failure once, when its lists fail.
      const load = (/** @type {string} */ path) =>
        get(path, { namespace: namespace(), service }, { signal: this.signal }).then(
          (answer) => ({ ...answer, service }),
          () => null,
        );
      this.dns = (await load('dns')) ?? this.dns;
      this.watchers = (await load('watchers')) ?? this.watchers;
    }
  }

  /** Each is a supplement, which a user may lack the permission for. */
  async #loadFindings() {
    const list = (/** @type {string} */ path, /** @type {Record<string, boolean>} */ values) =>
      catalogue.list(path, query({ ...values, limit: FINDINGS_LIMIT }), this.signal).catch(() => undefined);
    this.problems = await catalogue.list('problems', { limit: PROBLEMS_LIMIT }, this.signal).catch(() => this.problems);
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

  /** @param {Promise<void>} action */
  async #after(action) {
    await action;
    await Promise.all([this.#live.refresh(), this.#loadFindings()]);
  }

  render() {
    const { services, instances, timeline, error } = this.#live;
    if (!services) {
      return html`${pageHeader('Services', '')} ${error ? failure(error) : loading()}`;
    }
    const filter = this.#filter;
    const filtered = filter.find !== '' || filter.meta.length > 0;
    const summary = `${plural(services.totalInstances, 'instance')} in ${plural(services.total, 'service')}`;
    const adding = html`<button @click=${() => this.#after(add(filter.service))}>${icon('plus')} Add instance</button>`;
    const history = html`<mc-timeline .changes=${timeline} .service=${filter.service}></mc-timeline>`;
    return html`
      ${pageHeader('Services', filtered ? `${summary} (filtered)` : summary, adding)}
      <div class="stack">
        ${staleNotice(error)}
        ${problemsCard(this.problems)}
        ${notices(services, this.findings, (control) => this.#after(undrain(control)))}
        ${services.total === 0 && !filtered && !filter.service
          ? html`${welcome()} ${timeline.length ? history : nothing}`
          : html`<div class="services-layout">
              ${serviceList(services, filter, this.#select, this.#showMore)}
              <div class="stack">
                ${instancesCard(instances, filter, {
                  dns: this.dns?.service === filter.service ? this.dns : null,
                  select: this.#select,
                  drain: (instance) => this.#after(drain(instance)),
                  undrain: (instance) => this.#after(undrain(instance)),
                  weigh: (instance) => this.#after(weigh(instance)),
                  remove: (instance) => this.#after(remove(instance)),
                })}
                ${watchersCard(this.watchers?.service === filter.service ? this.watchers : null)}
                ${history}
              </div>
            </div>`}
      </div>
    `;
  }
}

customElements.define('mc-services-page', ServicesPage);

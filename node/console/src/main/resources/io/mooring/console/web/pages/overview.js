import { html, nothing } from 'lit';
import { ApiError, get, post } from '../lib/api.js';
import { list } from '../lib/catalogue.js';
import { Page } from '../lib/element.js';
import { compact, count, duration, latency, plural, size } from '../lib/format.js';
import { Query } from '../lib/query.js';
import { href, namespace } from '../lib/router.js';
import { session } from '../lib/session.js';
import '../ui/chart.js';
import { icon } from '../ui/icons.js';
import { badge, card, empty, failure, loading, meter, notice, pageHeader, stat, table } from '../ui/parts.js';
import { show, staleNotice } from '../ui/stale.js';
import { isIsolatedReplica, lagOf } from './cluster/model.js';
import { replicasCard } from './cluster/replicas.js';
import { rootFolder } from './keys/names.js';
import { LAGGING, findings, nameOf } from './overview/health.js';
import { quotaFindings, quotasCard } from './overview/quotas.js';
import { regionsCard } from './overview/regions.js';
import { History } from './overview/traffic.js';
import { HIDDEN_INSTANCES } from './services/labels.js';
import { problemsCard, PROBLEMS_LIMIT } from './services/problems.js';

/** @typedef {import('./overview/health.js').Member} Member */
/** @typedef {import('./overview/health.js').Cluster} Cluster */
/** @typedef {import('../lib/catalogue.js').Problems} Problems */
/** @typedef {{name: string, instances: number, up: number, drained: number}} Service */
/** @typedef {{services: Service[], total: number, totalInstances: number, incomplete: boolean, unused: boolean}} Catalogue */

const REFRESH_MS = 1000;
const SERVICES_MS = 2000;
const QUOTAS_MS = 3000;
const OWN_KEYS_MS = 5000;
const SHOWN_SERVICES = 24;
const UNKNOWN = html`<span class="muted">–</span>`;

const traffic = new History();

/** The first page: whether the cluster is well, how busy it is, and what is registered in it. */
class OverviewPage extends Page {
  /** @type {Query<Cluster>} */
  #cluster = new Query(this);
  /** Null if the catalog is disabled. @type {Query<Catalogue & {unhealthy: Problems} | null>} */
  #catalogue = new Query(this);
  /** @type {Query<import('./overview/quotas.js').Report>} */
  #quotas = new Query(this);
  /** The keys that a user without the root role can read. @type {Query<{count: number}>} */
  #ownKeys = new Query(this);

  connectedCallback() {
    super.connectedCallback();
    const { signal } = this;
    session.addEventListener('change', () => this.requestUpdate(), { signal });
    this.poll(REFRESH_MS, () => this.#cluster.refresh(readCluster));
    this.poll(SERVICES_MS, () => this.#catalogue.refresh(readCatalogue));
    this.poll(QUOTAS_MS, () => this.#quotas.refresh((signal) => post('quotas', {}, { signal })));
    if (!session.root) {
      this.poll(OWN_KEYS_MS, () => this.#ownKeys.refresh(() => post('keys/summary', {}, { signal })));
    }
  }

  render() {
    const { value: cluster, error: clusterError } = this.#cluster;
    const { value: catalogue, error: catalogueError } = this.#catalogue;
    const { value: report, error: quotasError } = this.#quotas;
    const about = session.member;
    const header = pageHeader(
      'Overview',
      about && html`Cluster <span class="mono">${about.cluster}</span> · Mooring ${about.version}`,
    );
    // Without the services and quotas, the verdict could be too good.
    if (!cluster || (catalogue === undefined && !catalogueError) || (!report && !quotasError)) {
      return html`${header}
        <div class="card">${clusterError ? failure(clusterError) : loading()}</div>`;
    }
    const found = [...findings(cluster), ...quotaFindings(quotasError ? [] : (report?.quotas ?? []))];
    const ailing = catalogueError ? 0 : (catalogue?.unhealthy.total ?? 0);
    const stale = Boolean(clusterError || session.lostSince);
    return html`${header} ${staleNotice(this.#cluster)}
      <div class="card summary">
        ${verdict(cluster, found, ailing, stale, this.#doubt())} ${this.#figures(cluster)}
      </div>
      ${found.map(({ tone, title, advice }) => notice(tone, title, html`<p>${advice}</p>`))}
      ${problemsCard(catalogueError ? undefined : catalogue?.unhealthy)}
      ${quotasCard(this.#quotas)}
      <div class="grid">${charts()}</div>
      <div class="grid">
        ${card({ title: 'Members', flush: true, actions: more('cluster', 'Cluster') }, members(cluster))}
        ${card({ title: 'Services', flush: true, actions: more('services', 'All services') }, show(this.#catalogue, tiles))}
      </div>
      ${regionsCard(cluster, stale)} ${replicasCard(cluster, stale)}`;
  }

  /** Returns why the health of the services or quotas is unknown, or the empty string. */
  #doubt() {
    const { value: catalogue, error } = this.#catalogue;
    if (error) {
      return 'The health of the services is unknown, because the catalog could not be read.';
    }
    if (this.#quotas.error) {
      return 'The usage of the quotas is unknown, because they could not be read.';
    }
    if (catalogue?.incomplete) {
      return 'The health of some services is unknown, because the catalog is incomplete.';
    }
    return catalogue?.unused ? `No services or keys were found in the namespace “${namespace()}”. Check its name.` : '';
  }

  /** @param {Cluster} cluster */
  #figures({ members, replicas }) {
    const servers = [...members, ...replicas];
    const newest = members.find((member) => member.leader && member.state === 'up') ?? servers.find((server) => server.self);
    const catalogue = this.#catalogue.error ? undefined : this.#catalogue.value;
    const last = traffic.points.at(-1);
    const rate = typeof last?.reads === 'number' ? last.reads + (last.writes ?? 0) + (last.renewals ?? 0) : undefined;
    const watchers = servers.reduce((all, server) => all + (server.watchers ?? 0), 0);
    const keys = session.root ? newest?.keys : this.#ownKeys.error ? undefined : this.#ownKeys.value?.count;
    return html`<div class="stats">
      ${stat('Requests', known(rate, (n) => (n < 10 ? compact(n) : count(n))), 'Per second')}
      ${stat(session.root ? 'Keys' : 'Visible keys', known(keys, count), known(newest?.revision, (n) => html`At revision ${count(n)}${history(members)}`))}
      ${stat(session.root ? 'Services' : 'Visible services', known(catalogue?.total, count), catalogue && plural(catalogue.totalInstances, 'instance'))}
      ${stat('Watchers', isIsolatedReplica({ members, replicas }) ? UNKNOWN : count(watchers), replicas.length ? 'Across members and replicas' : 'Across all members')}
    </div>`;
  }
}

/** @param {AbortSignal} signal */
async function readCluster(signal) {
  if (traffic.hasGap(Date.now() / 1000)) {
    traffic.recall((await get('members/traffic', {}, { signal })).members, Date.now() / 1000);
  }
  /** @type {Cluster} */
  const cluster = await get('members', {}, { signal });
  cluster.members.sort((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }));
  traffic.add([...cluster.members, ...cluster.replicas], Date.now() / 1000);
  return cluster;
}

/** @param {AbortSignal} signal */
async function readCatalogue(signal) {
  try {
    const [services, unhealthy] = await Promise.all([
      list('services', { limit: SHOWN_SERVICES }, signal),
      list('problems', { limit: PROBLEMS_LIMIT }, signal),
    ]);
    const prefix = btoa(rootFolder());
    const unused = Boolean(prefix) && services.total + unhealthy.total === 0 && (await post('keys/summary', { prefix }, { signal })).count === 0;
    return { ...services, unhealthy, unused };
  } catch (error) {
    if (error instanceof ApiError && error.message.includes('the catalog is disabled')) return null;
    throw error;
  }
}

/** @param {Catalogue | null} catalogue */
function tiles(catalogue) {
  if (!catalogue) {
    return empty('services', 'The service catalog is disabled', html`This member runs with <code>--catalogue=false</code>.`);
  }
  const { services, total, incomplete } = catalogue;
  if (total === 0 && !incomplete) {
    return empty(
      'services',
      session.root ? 'No services yet' : 'No services visible to you',
      'Instances appear here when they register through the Spring Boot starter, the Java client, a Eureka or Consul client, or another framework.',
    );
  }
  return html`${incomplete ? notice('warn', 'The catalog is incomplete', 'It has reached its memory limit, so some instances are not listed.') : nothing}
    <ul class="tiles">
      ${services.map(tile)}
      ${total > services.length
        ? html`<li><a href=${href('services')} class="muted">and ${count(total - services.length)} more</a></li>`
        : nothing}
    </ul>`;
}

/**
 * @param {number | undefined} value
 * @param {(value: number) => unknown} format
 */
function known(value, format) {
  return value === undefined ? UNKNOWN : format(value);
}

/**
 * All members have the same history, and the one that has run longest knows its age best.
 *
 * @param {Member[]} members
 */
function history(members) {
  const reaches = members.flatMap((member) => member.historySeconds ?? []);
  return reaches.length ? html`<br />${duration(Math.max(...reaches))} of history` : nothing;
}

/**
 * @param {string} page
 * @param {string} text
 */
function more(page, text) {
  return html`<a href=${href(page)}>${text} ${icon('arrow-right')}</a>`;
}

/**
 * @param {Cluster} cluster
 * @param {import('./overview/health.js').Finding[]} found
 * @param {number} ailing the services that need attention
 * @param {boolean} stale whether the cluster could not be read again; it is then not called healthy
 * @param {string} doubt why the health of the services or quotas is unknown, if it is
 */
function verdict({ members, replicas, term, tolerance }, found, ailing, stale, doubt) {
  const isolated = isIsolatedReplica({ members, replicas });
  const leader = members.find((member) => member.leader);
  const tone = stale || isolated ? 'plain' : (found.at(0)?.tone ?? (ailing ? 'warn' : doubt ? 'plain' : 'ok'));
  const title = { plain: 'Unknown', ok: 'Healthy', warn: 'Needs attention', bad: leader ? 'Rejecting writes' : 'Unavailable' };
  return html`<div class="verdict tone-${tone}">
    <span class="light">${icon(tone === 'ok' ? 'check' : tone === 'plain' ? 'clock' : 'warning')}</span>
    <div>
      <h2 aria-live="polite">${title[tone]}</h2>
      ${stale || isolated
        ? html`<p>${stale ? 'The data on this page is out of date.' : 'This read replica cannot reach a leader, so the cluster state is unknown.'}</p>`
        : html`<p>${tolerance.text}</p>
            <p>${leader ? `${nameOf(leader)} is the leader (term ${count(term)}).` : 'No leader.'}</p>
            ${ailing ? html`<p>${plural(ailing, 'service is', 'services are')} unhealthy.</p>` : nothing}
            ${doubt ? html`<p>${doubt}</p>` : nothing}
            ${session.root ? nothing : html`<p>${HIDDEN_INSTANCES}</p>`}`}
    </div>
  </div>`;
}

function charts() {
  const { points } = traffic;
  const times = points.map((point) => point.time);
  /** @type {(label: string, field: keyof import('./overview/traffic.js').Point) => object} */
  const curve = (label, field) => ({ label, values: points.map((point) => point[field] ?? null) });
  const requests = [curve('Reads', 'reads'), curve('Writes', 'writes'), curve('Renewals', 'renewals'), curve('Failed', 'failed')];
  const latencies = [curve('Reads, mean', 'readMean'), curve('Writes, mean', 'writeMean'), curve('Writes, p99', 'writeP99')];
  return [
    card(
      { title: 'Requests', hint: 'Per second, across all members' },
      html`<mc-chart label="Requests per second over time" .times=${times} .series=${requests} .format=${compact}></mc-chart>`,
    ),
    card(
      { title: 'Latency', hint: 'Server-side' },
      html`<mc-chart label="Latency over time" .times=${times} .series=${latencies} .format=${latency}></mc-chart>`,
    ),
  ];
}

/** @param {Cluster} cluster */
function members(cluster) {
  return table({
    label: 'Members',
    rows: cluster.members,
    key: (member) => member.id,
    columns: [
      {
        title: 'Name',
        wide: true,
        cell: (member) =>
          html`<div class="row"><a href=${href('cluster', { member: member.id })}>${nameOf(member)}</a>${role(member, isIsolatedReplica(cluster))}</div>`,
      },
      { title: 'Engine', cell: (member) => member.engine ?? UNKNOWN },
      {
        title: 'Lag',
        numeric: true,
        cell: (member) => known(lagOf(member), (lag) => (lag >= LAGGING ? badge(count(lag), 'warn') : count(lag))),
      },
      { title: 'Size', numeric: true, cell: (member) => known(member.dbSize, size) },
      {
        title: 'Uptime',
        numeric: true,
        optional: true,
        cell: (member) => known(member.uptimeSeconds, duration),
      },
    ],
  });
}

/**
 * @param {Member} member
 * @param {boolean} isolated whether an unreachable member may well be up
 */
function role(member, isolated) {
  return [
    member.leader ? badge(html`${icon('crown')}Leader`, 'accent') : nothing,
    member.learner ? badge('Learner', 'info') : nothing,
    member.reachable ? nothing : isolated ? badge('Unknown') : badge('Unreachable', 'bad'),
  ];
}

/** @param {Service} service */
function tile({ name, instances, up }) {
  return html`<li>
    <a href=${href('services', { service: name })}>
      <span class="truncate" title=${name}>${name}</span>
      <span class="num muted">${up === instances ? count(up) : `${count(up)} of ${count(instances)}`} up</span>
      ${meter(up / instances, 'Instances that are up', up === instances ? 'ok' : 'warn')}
    </a>
  </li>`;
}

customElements.define('mc-overview-page', OverviewPage);

import { html, nothing } from 'lit';
import { escape, utf8 } from '../../lib/bytes.js';
import { root } from '../../lib/catalogue.js';
import { count, duration, plural } from '../../lib/format.js';
import { href } from '../../lib/router.js';
import '../../ui/countdown.js';
import { icon } from '../../ui/icons.js';
import { badge, card, copyButton, empty, failure, loading, searchBox, segmented, table } from '../../ui/parts.js';
import { frameworkName, serviceLink, statusBadge, statusReasons, STATUSES } from './labels.js';
import { rowKey } from './model.js';

/** @import { Filter, Instance, Instances } from './model.js' */

/** @typedef {{service: string, enabled: boolean, host?: string, port?: number, name?: string}} Dns */

/**
 * @typedef {object} Options
 * @property {unknown} error why the latest read failed, or null
 * @property {Dns | null} dns
 * @property {(changes: Partial<Filter>) => void} select
 * @property {(instance: Instance) => void} drain
 * @property {(instance: Instance) => void} undrain
 * @property {(instance: Instance) => void} weigh
 * @property {(instance: Instance) => void} remove
 */

/** Further entries of the metadata are folded away. */
const MAX_CHIPS = 4;

/**
 * The instances of the selected service, or of all, with their filters.
 *
 * @param {Instances | null} list
 * @param {Filter} filter
 * @param {Options} options
 */
export function instancesCard(list, filter, options) {
  const actions = filter.service && html`<a href=${href('keys', { prefix: escape(utf8(`${root()}/config/${filter.service}/`)) })}>Configuration</a>`;
  return html`<div class="instances">
    ${card(
      { title: filter.service || 'All instances', hint: list ? plural(list.total, 'instance') : '', actions, flush: true },
      html`${dnsLine(options.dns)} ${filters(filter, options.select)}
      ${!list
        ? options.error
          ? failure(options.error)
          : loading()
        : list.instances.length === 0
          ? none(filter, options.select)
          : instanceTable(list, filter, options)}
      ${list ? pager(list, filter, options.select) : nothing}`,
    )}
  </div>`;
}

/** @param {Dns | null} dns */
function dnsLine(dns) {
  if (!dns?.enabled) {
    return nothing;
  }
  if (!dns.name) {
    return html`<p class="dns-line muted">This service is not available through DNS.</p>`;
  }
  const dig = `dig @${dns.host ?? location.hostname.replace(/^\[|\]$/g, '')} -p ${dns.port} ${dns.name} SRV`;
  return html`<p class="dns-line">
    <span class="muted">DNS</span>
    <span class="mono dns-name">${dns.name}${copyButton(dns.name, 'Copy DNS name')}</span>
    <span class="mono muted dig">${dig}${copyButton(dig, 'Copy dig command')}</span>
  </p>`;
}

/**
 * @param {Filter} filter
 * @param {Options['select']} select
 */
function filters(filter, select) {
  const addEntry = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const form = /** @type {HTMLFormElement} */ (event.target);
    select({ meta: [...new Set([...filter.meta, String(new FormData(form).get('entry'))])] });
    form.reset();
  };
  /** @type {[string, string][]} */
  const statuses = Object.entries(STATUSES).map(([status, [name]]) => [status, name]);
  const active = filter.meta.map(
    (entry) =>
      html`<button
        class="chip active"
        aria-label="Remove the filter ${entry}"
        @click=${() => select({ meta: filter.meta.filter((each) => each !== entry) })}
      >
        <span>${entry}</span>${icon('close')}
      </button>`,
  );
  return html`<div class="toolbar instance-filters">
    ${searchBox('Search instances', filter.search, (search) => select({ search }))}
    <form @submit=${addEntry}>
      <input
        name="entry"
        aria-label="Filter by metadata: key=value, then Enter"
        placeholder="Metadata: zone=eu-1"
        title="key=value"
        pattern="[^=]+=.*"
        autocomplete="off"
        autocapitalize="off"
        spellcheck="false"
        required
      />
    </form>
    ${segmented('Status', [['', 'All'], ...statuses], filter.status, (status) => select({ status }))}
    ${active.length ? html`<div class="chips">${active}</div>` : nothing}
  </div>`;
}

/** @param {Filter} filter @param {Options['select']} select */
function none({ service, search, status, meta, page }, select) {
  if (search && !service) {
    const hint = html`<p>This search covers IDs, endpoints, versions and metadata.</p>
      <button class="small" @click=${() => select({ search: '', find: search })}>
        Search service names instead
      </button>`;
    return empty('search', 'No matching instances', hint);
  }
  return search || status || page || meta.length
    ? empty('search', 'No matching instances', 'Remove a filter to see more.')
    : empty('services', 'No instances', 'Instances appear here when they register.');
}

/**
 * @param {Instances} list
 * @param {Filter} filter
 * @param {Options} options
 */
function instanceTable(list, filter, options) {
  return table({
    label: 'Instances',
    rows: list.instances.toSorted((a, b) => (rowKey(a) < rowKey(b) ? -1 : 1)),
    key: rowKey,
    columns: [
      { title: 'Instance', cell: (instance) => identity(instance, filter) },
      { title: 'Status', cell: status },
      { title: 'Metadata', wide: true, cell: (instance) => metadata(instance, filter, options.select) },
      { title: 'Weight', cell: (instance) => weight(instance, options) },
      { title: 'Lease or check', cell: lease },
      { title: 'Action', cell: (instance) => action(instance, options) },
    ],
  });
}

/**
 * @param {Instance} instance
 * @param {Filter} filter
 */
function identity({ service, id, key, address, endpoints, framework, via, version }, filter) {
  return html`<a
      class="mono address"
      href=${href('keys', { key: escape(utf8(key)) })}
      title=${[`Key ${key}`, ...endpoints].join('\n')}
      >${address || id}</a
    >
    <div class="muted origin">
      ${filter.service ? nothing : html`<a href=${serviceLink(service, filter)}>${service}</a>`}
      <span>${frameworkName(via ?? framework)}</span>
      ${version ? html`<span>${version}</span>` : nothing}
      ${address && id !== address ? html`<span title=${id}>${id}</span>` : nothing}
    </div>`;
}

/** @param {Instance} instance */
function status(instance) {
  return html`${statusBadge(instance.status)}
    ${statusReasons(instance).map((reason) => html`<div class="muted note">${reason}</div>`)}`;
}

/**
 * @param {Instance} instance
 * @param {Filter} filter
 * @param {Options['select']} select
 */
function metadata(instance, filter, select) {
  const entries = Object.entries(instance.metadata).filter(([key]) => key !== 'weight');
  // The region decides who calls the instance, so it is never folded away.
  const chips = entries.toSorted(([a], [b]) => Number(b === 'region') - Number(a === 'region')).map(([key, value]) => {
    const entry = `${key}=${value}`;
    return html`<button
      class="chip"
      title="Show only ${entry}"
      @click=${() => select({ meta: [...new Set([...filter.meta, entry])] })}
    >
      <span><span class="muted">${key}=</span>${value}</span>
    </button>`;
  });
  return html`<div class="chips">
    ${chips.slice(0, MAX_CHIPS)}
    ${chips.length > MAX_CHIPS
      ? html`<details>
          <summary>${count(chips.length - MAX_CHIPS)} more</summary>
          <div class="chips">${chips.slice(MAX_CHIPS)}</div>
        </details>`
      : nothing}
  </div>`;
}

/**
 * @param {Instance} instance
 * @param {Options} options
 */
function weight(instance, { weigh }) {
  return html`<button
    class="small quiet num"
    aria-label="Weight ${instance.weight} of ${instance.address || instance.id}"
    title="Edit weight"
    @click=${() => weigh(instance)}
  >
    ${instance.weight} ${icon('edit')}
  </button>`;
}

/** @param {Instance} instance */
function lease({ lease, checks }) {
  if (!lease && checks.length === 0) {
    return html`<span class="muted">No lease</span>`;
  }
  return html`${lease ? countdown(lease) : nothing} ${checks.map(check)}`;
}

/** @param {Instance['checks'][number]} check */
function check({ id, url, intervalMs, ttlSeconds, status }) {
  const text = url
    ? `${url.split(':')[0].toUpperCase()} every ${duration((intervalMs ?? 0) / 1000)}`
    : ttlSeconds
      ? `TTL ${duration(ttlSeconds)}`
      : 'Set manually';
  return html`<div class="muted check" title="${url ?? id}: ${status}">${text}</div>`;
}

/** @param {NonNullable<Instance['lease']>} lease */
function countdown(lease) {
  if (lease.ttlSeconds === null) {
    return html`<span class="muted">Expired</span>`;
  }
  return html`<a class="lease" href=${href('leases', { lease: lease.id })} title="Lease ${lease.id}">
    ${lease.held
      ? badge('Expiry deferred', 'warn')
      : lease.until === undefined
        ? html`<span class="muted">TTL ${duration(lease.ttlSeconds)}</span>`
        : html`<mc-countdown .until=${lease.until} .total=${lease.ttlSeconds}></mc-countdown>`}
  </a>`;
}

/**
 * The member rejects the removal of an instance that a running application keeps registered.
 *
 * @param {Instance} instance
 */
function isRemovable({ via, framework, lease, checks }) {
  const renewed = checks.some((each) => each.ttlSeconds && !each.reason.startsWith('not renewed'));
  return via === 'api' || (framework === 'mooring' && !lease && !renewed);
}

/**
 * One template for both, so that the button keeps the focus when it turns into the other.
 *
 * @param {Instance} instance
 * @param {Options} options
 */
function action(instance, { drain, undrain, remove }) {
  const removable = isRemovable(instance);
  const drained = instance.status === 'DRAINED';
  const verb = drained ? 'Undrain' : 'Drain';
  return html`<button
    class="small"
    aria-label="${verb} ${instance.address || instance.id}"
    @click=${() => (drained ? undrain(instance) : drain(instance))}
  >
    ${verb}
  </button>
  ${removable
    ? html`<button class="small quiet remove" aria-label="Remove ${instance.address || instance.id}" title="Remove" @click=${() => remove(instance)}>
        ${icon('trash')}
      </button>`
    : nothing}`;
}

/**
 * @param {Instances} list
 * @param {Filter} filter
 * @param {Options['select']} select
 */
function pager({ instances, total, nextPage }, filter, select) {
  if (!nextPage && !filter.page) {
    return nothing;
  }
  return html`<div class="pager">
    <span class="muted">${count(instances.length)} of ${count(total)}</span>
    <button class="small" ?disabled=${!filter.page} @click=${() => select({})}>First page</button>
    <button class="small" ?disabled=${!nextPage} @click=${() => select({ page: nextPage ?? '' })}>
      Next page
    </button>
  </div>`;
}

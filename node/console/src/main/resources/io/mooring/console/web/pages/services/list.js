import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { count } from '../../lib/format.js';
import { searchBox } from '../../ui/parts.js';
import { frameworkName, serviceLink, STATUSES } from './labels.js';
import { MAX_SERVICES } from './live.js';
import { countName } from './model.js';

/** @import { Filter, Service, Services } from './model.js' */

/**
 * The services by name, each with the share of its instances that are up.
 *
 * @param {Services} list
 * @param {Filter} filter
 * @param {(changes: Partial<Filter>) => void} select
 * @param {() => void} showMore
 */
export function serviceList(list, filter, select, showMore) {
  const hidden = list.total - list.services.length;
  return html`<nav class="card service-list" aria-label="Services by name">
    ${searchBox('Find a service', filter.find, (find) => select({ find }))}
    <ul @keydown=${moveFocus}>
      <li>
        <a href=${serviceLink('', filter)} aria-current=${filter.service ? nothing : 'true'}>
          <span class="name">All services</span>
          <span class="num muted">${count(list.totalInstances)}</span>
        </a>
      </li>
      ${repeat(
        list.services,
        (service) => service.name,
        (service) => entry(service, filter),
      )}
    </ul>
    ${list.total === 0 ? html`<p class="muted">No matching services.</p>` : nothing}
    ${hidden <= 0
      ? nothing
      : list.services.length < MAX_SERVICES
        ? html`<button class="small quiet" @click=${showMore}>Show more (${count(hidden)} remaining)</button>`
        : html`<p class="muted">Search to find the other ${count(hidden)}.</p>`}
  </nav>`;
}

/**
 * @param {Service} service
 * @param {Filter} filter
 */
function entry(service, filter) {
  const { name, instances, up } = service;
  return html`<li>
    <a href=${serviceLink(name, filter)} aria-current=${name === filter.service ? 'true' : nothing}>
      <span class="name" title=${name}>${name}</span>
      <span class="num ${up === 0 ? 'none-up' : ''}"
        >${up === instances ? count(up) : `${count(up)} of ${count(instances)}`} up</span
      >
      <span class="muted frameworks">${service.frameworks.map(frameworkName).join(', ')}</span>
      <span class="health" aria-hidden="true">
        ${Object.entries(STATUSES).map(([status, [, tone]]) => {
          const share = service[countName(status)];
          return share > 0 ? html`<span class="tone-${tone}" .style=${`flex-grow:${share}`}></span>` : nothing;
        })}
      </span>
    </a>
  </li>`;
}

/**
 * The arrow keys move through the list.
 *
 * @param {KeyboardEvent} event
 */
function moveFocus(event) {
  const item = /** @type {HTMLElement} */ (event.target).closest('li');
  const next =
    event.key === 'ArrowDown'
      ? item?.nextElementSibling
      : event.key === 'ArrowUp'
        ? item?.previousElementSibling
        : null;
  if (next) {
    event.preventDefault();
    next.querySelector('a')?.focus();
  }
}

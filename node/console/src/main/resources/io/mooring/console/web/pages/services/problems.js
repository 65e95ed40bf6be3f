import { html, nothing } from 'lit';
import { clock, count, since } from '../../lib/format.js';
import { badge, card } from '../../ui/parts.js';
import { serviceLink } from './labels.js';

/** @import { Problem, Problems } from '../../lib/catalogue.js' */

export const PROBLEMS_LIMIT = 20;

/**
 * The services that need attention, the worst first; nothing if there are none.
 *
 * @param {Problems | undefined} list
 */
export function problemsCard(list) {
  if (!list?.total) {
    return nothing;
  }
  const more = list.total - list.problems.length;
  return card(
    { title: 'Unhealthy services', hint: count(list.total), flush: true },
    html`<ul class="problems">
      ${list.problems.map(
        (each) =>
          html`<li>
            <a class="truncate" href=${serviceLink(each.name)} title=${each.name}>${each.name}</a>
            ${state(each)}
            <span class="muted">${each.reason}${age(each)}</span>
          </li>`,
      )}
      ${more > 0 ? html`<li class="muted">and ${count(more)} more</li>` : nothing}
    </ul>`,
  );
}

/** @param {Problem} problem */
function age({ problem, since: time }) {
  if (problem === 'vanished') {
    return '';
  }
  return time ? ` · ${since((Date.now() - Date.parse(time)) / 1000)}` : ' · start time unknown';
}

/** @param {Problem} problem */
function state({ problem, up, instances, time }) {
  if (problem === 'vanished') {
    return badge(`No instances since ${clock(Date.parse(time ?? ''))}`, 'bad');
  }
  return badge(`${count(up)} of ${count(instances)} up`, problem === 'unavailable' ? 'bad' : 'warn');
}

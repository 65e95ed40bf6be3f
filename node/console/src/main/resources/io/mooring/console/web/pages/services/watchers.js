import { html, nothing } from 'lit';
import { count, plural } from '../../lib/format.js';
import { card, table } from '../../ui/parts.js';
import { serviceLink } from './labels.js';

/** @typedef {{address: string, user: string, services: string[], byName: boolean}} Watcher */
/** @typedef {{service: string, total: number, silentMembers: number, watchers: Watcher[]}} Watchers */

const SHOWN_HOSTS = 4;

/**
 * Who watches the selected service, by application.
 *
 * @param {Watchers | null} list
 */
export function watchersCard(list) {
  if (!list) {
    return nothing;
  }
  const groups = [...Map.groupBy(list.watchers, ({ services, user, byName }) => JSON.stringify([services, user, byName]))];
  groups.sort(([a], [b]) => a.localeCompare(b));
  const notes = [
    list.total > list.watchers.length && `Showing the first ${count(list.watchers.length)}.`,
    list.silentMembers > 0 && `${plural(list.silentMembers, 'member')} did not respond.`,
    'Clients that poll or use DNS are not listed.',
  ];
  return html`<div class="watchers">
    ${card(
      { title: 'Watched by', hint: plural(list.total, 'client'), flush: true },
      html`${groups.length
          ? table({
              label: 'Watchers',
              rows: groups,
              key: ([key]) => key,
              columns: [
                { title: 'Application', wide: true, cell: ([, [first]]) => application(first) },
                { title: 'Clients', numeric: true, cell: ([, all]) => count(all.length) },
                { title: 'Hosts', wide: true, optional: true, cell: ([, all]) => hosts(all) },
              ],
            })
          : nothing}
        <p class="muted">${notes.filter(Boolean).join(' ')}</p>`,
    )}
  </div>`;
}

/** @param {Watcher} watcher */
function application({ services, user, byName }) {
  // A name with a slash is in another namespace, and links stay in the selected one.
  const link = (/** @type {string} */ name) => (name.includes('/') ? name : html`<a href=${serviceLink(name)}>${name}</a>`);
  const names = services.map((name, i) => html`${i ? ', ' : ''}${link(name)}`);
  const notes = [user && `user ${user}`, !byName && 'watches all services'].filter(Boolean).join(', ');
  return html`${names.length ? names : 'Not registered'} <span class="muted">${notes}</span>`;
}

/** @param {Watcher[]} all */
function hosts(all) {
  const addresses = [...new Set(all.map(({ address }) => address).filter(Boolean))].sort();
  const more = addresses.length - SHOWN_HOSTS;
  return html`<span class="mono">${addresses.slice(0, SHOWN_HOSTS).join(', ')}</span>${more > 0 ? ` and ${count(more)} more` : ''}`;
}

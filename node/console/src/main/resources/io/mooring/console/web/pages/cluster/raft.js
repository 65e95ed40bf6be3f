import { html } from 'lit';
import { count, latency, size } from '../../lib/format.js';
import { icon } from '../../ui/icons.js';
import { card, meter, table } from '../../ui/parts.js';
import { ago, answering, nameOf } from './model.js';

/** @import { Cluster } from './model.js' */

/**
 * The terms that the member of this page has seen.
 *
 * @param {Cluster} cluster
 */
export function termsCard(cluster) {
  const self = cluster.members.find((member) => member.self);
  return card(
    { title: 'Leader history', hint: `Observed by ${self?.name ?? 'this member'} since startup`, flush: true },
    cluster.terms.length === 0
      ? quiet('clock', 'No leader has been elected yet.')
      : html`<div class="terms">
          ${table({
            label: 'Leader history',
            rows: cluster.terms,
            key: (term) => term.term,
            columns: [
              { title: 'Term', cell: (term) => count(term.term) },
              { title: 'Leader', cell: (term) => nameOf(cluster, term.leader) },
              { title: 'Elected', cell: (term) => ago(term.ageSeconds) },
              {
                title: 'Time without leader',
                numeric: true,
                cell: (term) => (term.leaderlessSeconds ? latency(term.leaderlessSeconds) : '–'),
              },
            ],
          })}
        </div>`,
  );
}

/**
 * The snapshots that are on their way to lagging members.
 *
 * @param {Cluster} cluster
 */
export function snapshotsCard(cluster) {
  const members = answering(cluster);
  const sent = members.flatMap((from) => from.sendingSnapshots.map((each) => ({ from, ...each })));
  // The sender may be unresponsive, or unreachable from this member.
  const received = members.filter(
    (member) => member.receivingSnapshot && !sent.some((each) => each.to === member.id),
  );
  return card(
    { title: 'Raft snapshot transfers', hint: 'Sent to members that fall too far behind', flush: true },
    sent.length + received.length === 0
      ? quiet('check', 'No transfers in progress.')
      : html`<ul class="transfers">
          ${sent.map(({ from, to, sent }) => {
            // The stream is about as large as the data; its exact size is known only at its end.
            const total = Math.max(sent, from.dataSize, 1);
            return html`<li>
              <div class="spread">
                <strong>${from.name} to ${nameOf(cluster, to)}</strong>
                <span class="muted">${size(sent)} of about ${size(total)}</span>
              </div>
              ${meter(sent / total, `Snapshot for ${nameOf(cluster, to)}`)}
            </li>`;
          })}
          ${received.map((member) => html`<li><strong>${member.name}</strong> is receiving a snapshot</li>`)}
        </ul>`,
  );
}

/**
 * The body of a card that has nothing to list.
 *
 * @param {Parameters<typeof icon>[0]} symbol
 * @param {unknown} text
 */
export function quiet(symbol, text) {
  return html`<p class="quiet-line">${icon(symbol)}<span>${text}</span></p>`;
}

import { html, nothing } from 'lit';
import { fromBase64 } from '../../lib/bytes.js';
import { count, latency, plural, size } from '../../lib/format.js';
import { href } from '../../lib/router.js';
import { session } from '../../lib/session.js';
import { badge, bytesView, card, table } from '../../ui/parts.js';
import { show } from '../../ui/stale.js';
import { ago, answering, nameOf } from './model.js';
import { quiet } from './raft.js';

/** @import { Activities, Cluster, LaggingStream, SlowRequest } from './model.js' */

const MAX_REQUESTS = 50;

/**
 * The name of each cause of a slow request, and what helps.
 *
 * @type {Record<string, [string, unknown]>}
 */
const CAUSES = {
  QUEUE: ['Queue', 'Writes waited for a leader or for earlier writes. Check for recent elections and high load.'],
  DISK: ['Disk', html`Raft log fsync was slow. Use a faster disk, or move the log to a dedicated disk with <code>--wal-dir</code>.`],
  QUORUM: ['Quorum', 'Replication to a quorum was slow. Check the other members’ disk and network latency.'],
  APPLY: ['Apply', 'Applying entries was slow. Check for large transactions, large deletes or an engine backlog.'],
  READ_INDEX: ['Read index', 'Reads waited for the leader to confirm them, or for this member to catch up.'],
  READING: ['Large read', 'The request read many keys or large values. Narrow the range, or paginate.'],
  SMALL_READ: [
    'Small read',
    'The response was small. Unless the request counted or sorted a large range, the member stalled. Check its CPU, GC pauses and disk.',
  ],
};

/** The size of an answer below this does not explain a slow read. */
const SMALL_ANSWER_BYTES = 64 * 1024;

/** The entry of CAUSES for a request. @param {SlowRequest} request */
function causeKey(request) {
  return request.cause === 'READING' && request.size < SMALL_ANSWER_BYTES ? 'SMALL_READ' : request.cause;
}

/**
 * The cards of lagging watchers and of slow requests.
 *
 * @param {Cluster} cluster
 * @param {import('../../lib/query.js').Query<Activities>} activities
 * @param {string} selected The id of the only member to show, or empty.
 */
export function activityCards(cluster, activities, selected) {
  if (!session.root) {
    return card(
      { title: 'Lagging watchers and slow requests', flush: true },
      quiet('lock', 'Requires the root role, because these lists can include any user’s keys.'),
    );
  }
  return show(activities, (value) => cards(cluster, value, selected));
}

/** @param {Cluster} cluster @param {Activities} activities @param {string} selected */
function cards(cluster, activities, selected) {
  const only = cluster.members.find((member) => member.id === selected);
  const shown = (only ? [only] : [...cluster.members, ...cluster.replicas]).map((member) => member.id);
  const missing = shown.filter((id) => !activities[id]).map((id) => nameOf(cluster, id));
  const scope = [
    only ? `on ${nameOf(cluster, only.id)}` : 'on all members',
    ...(missing.length ? [`no response from ${missing.join(', ')}`] : []),
  ].join('; ');
  const actions = only ? html`<a href=${href('cluster', {})}>Show all members</a>` : nothing;
  const streams = shown.flatMap((id) =>
    (activities[id]?.laggingStreams ?? []).map((each) => ({ member: nameOf(cluster, id), ...each })),
  );
  const requests = shown.flatMap((id) =>
    (activities[id]?.slowRequests ?? []).map((each) => ({ member: nameOf(cluster, id), ...each })),
  );
  const watchers = [...answering(cluster), ...cluster.replicas]
    .filter((member) => shown.includes(member.id))
    .reduce((sum, member) => sum + (member.watchers ?? 0), 0);
  return html`
    ${card(
      { title: 'Lagging watchers', hint: `${plural(watchers, 'watcher')} ${scope}`, actions, flush: true },
      laggingStreams(streams),
    )}
    ${card(
      { title: 'Slow requests', hint: `Most recent ${scope}`, actions, flush: true },
      slowRequests(requests),
    )}
  `;
}

/** @param {(LaggingStream & {member: string})[]} streams */
function laggingStreams(streams) {
  if (streams.length === 0) {
    return quiet('check', 'No lagging watchers.');
  }
  const rows = streams.sort((a, b) => b.lagRevisions - a.lagRevisions);
  return table({
    label: 'Lagging watchers',
    rows,
    key: (stream) => rows.indexOf(stream),
    columns: [
      { title: 'Watched keys', wide: true, cell: watched },
      { title: 'Member', optional: true, cell: (stream) => stream.member },
      { title: 'Revisions behind', numeric: true, cell: (stream) => count(stream.lagRevisions) },
      {
        title: 'Cause',
        cell: (stream) =>
          stream.clientIsSlow ? badge('Slow client', 'warn') : badge('Reading history', 'info'),
      },
    ],
  });
}

/** @param {LaggingStream} stream */
function watched({ shape, key, end, watchers }) {
  const first = bytesView(fromBase64(key));
  const what =
    shape === 'key'
      ? first
      : shape === 'prefix'
        ? html`<span class="muted">prefix</span> ${first}`
        : html`<span class="muted">from</span> ${first}
            ${end ? html`<span class="muted">to</span> ${bytesView(fromBase64(end))}` : nothing}`;
  return html`${what}
  ${watchers > 1 ? html`<span class="muted">and ${count(watchers - 1)} more on the same stream</span>` : nothing}`;
}

/** @param {(SlowRequest & {member: string})[]} requests */
function slowRequests(requests) {
  if (requests.length === 0) {
    return quiet('check', html`No requests have exceeded <code>--warning-unary-request-duration</code>.`);
  }
  const rows = requests.sort((a, b) => a.ageSeconds - b.ageSeconds).slice(0, MAX_REQUESTS);
  const causeOf = (/** @type {string} */ cause) => CAUSES[cause] ?? [cause, ''];
  return html`
    <ul class="causes">
      ${[...new Set(rows.map(causeKey))].sort().map((cause) => {
        const [name, advice] = causeOf(cause);
        return html`<li>${badge(name, 'warn')} <span>${advice}</span></li>`;
      })}
    </ul>
    <div class="slow-requests">
      ${table({
        label: 'Slow requests',
        rows,
        key: (request) => rows.indexOf(request),
        columns: [
          {
            title: 'Request',
            wide: true,
            cell: (request) =>
              html`<strong>${request.kind}</strong> <span class="mono">${request.subject}</span>
                <div class="muted detail">
                  ${request.stages}; ${size(request.size)}, ${request.ending}${request.client ? `; from ${request.client}` : ''}
                </div>`,
          },
          { title: 'Duration', numeric: true, cell: (request) => latency(request.seconds) },
          { title: 'Cause', cell: (request) => badge(causeOf(causeKey(request))[0], 'warn') },
          { title: 'Member', optional: true, cell: (request) => request.member },
          { title: 'When', optional: true, cell: (request) => ago(request.ageSeconds) },
        ],
      })}
    </div>
  `;
}

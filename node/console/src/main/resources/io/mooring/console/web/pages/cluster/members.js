import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { count, duration, latency, plural, size } from '../../lib/format.js';
import { href } from '../../lib/router.js';
import { session } from '../../lib/session.js';
import { icon } from '../../ui/icons.js';
import { badge, facts } from '../../ui/parts.js';
import { answering, downSince, isIsolatedReplica, lagOf, mean } from './model.js';

/** @import { Cluster, Member, UpMember } from './model.js' */

/**
 * @typedef {object} Options
 * @property {string} selected The id of the member that the link names.
 * @property {boolean} stale Whether the cluster could not be read again.
 * @property {((member: Member) => void) | null} onMakeLeader Null for a user who may not.
 */

/** Why a member shows no figures. */
const ABSENT = {
  down: {
    label: 'Unreachable',
    tone: /** @type {const} */ ('bad'),
    text: 'Not connected. Check that the member is running and that its peer URL is reachable.',
  },
  unknown: {
    label: 'Unknown',
    tone: /** @type {const} */ ('plain'),
    text: 'This read replica cannot reach the member, which may still be running.',
  },
  silent: {
    label: 'Unresponsive',
    tone: /** @type {const} */ ('warn'),
    text: 'Connected, but not reporting metrics. The member may be starting or overloaded.',
  },
};

/**
 * One card for each member.
 *
 * @param {Cluster} cluster
 * @param {Options} options
 */
export function memberCards(cluster, options) {
  return html`<section aria-label="Members" class="member-cards">
    ${repeat(
      cluster.members,
      (member) => member.id,
      (member) => memberCard(cluster, member, options),
    )}
  </section>`;
}

/**
 * @param {Cluster} cluster
 * @param {Member} member
 * @param {Options} options
 */
function memberCard(cluster, member, options) {
  const selected = member.id === options.selected;
  const isolated = isIsolatedReplica(cluster);
  const role = member.leader ? 'Leader' : member.learner ? 'Learner' : isolated ? 'Voting member' : 'Follower';
  const absent = member.state === 'up' ? null : ABSENT[isolated ? 'unknown' : member.state];
  return html`<article
    class="card member-card ${isolated && absent ? '' : member.state} ${member.leader ? 'leads' : ''} ${selected ? 'selected' : ''}"
  >
    <header>
      <span class="member-mark">${icon(member.leader ? 'crown' : 'cluster')}</span>
      <div>
        <h2>
          <a
            href=${href('cluster', selected ? {} : { member: member.id })}
            aria-current=${selected ? 'true' : nothing}
            >${member.name || 'Not started yet'}</a
          >
        </h2>
        <p class="muted">${role}${member.self ? ', serving this console' : ''}</p>
      </div>
      ${options.stale ? badge('Unknown') : absent ? badge(absent.label, absent.tone) : upBadge(member)}
    </header>
    ${absent ? html`<p class="muted">${absent.text}</p>` : nothing}
    ${facts([
      ['ID', html`<span class="mono">${member.id}</span>`],
      addresses(member),
      ...(isolated ? [] : absence(cluster, member)),
      ...lag(member),
      ...(member.state === 'up' ? figures(cluster, member) : []),
    ])}
    ${leaderButton(cluster, member, options)}
  </article>`;
}

/** @param {Member} member */
function upBadge(member) {
  return member.state === 'up' && member.receivingSnapshot ? badge('Catching up', 'warn') : badge('Up', 'ok');
}

/** @typedef {[string, unknown]} Fact */

/**
 * @param {Member} member
 * @returns {Fact}
 */
function addresses(member) {
  const peer = member.state === 'down' || member.clientUrls.length === 0;
  const urls = peer ? member.peerUrls : member.clientUrls;
  return [peer ? 'Peer URL' : 'Client URL', urls.map((url) => html`<div class="mono">${url}</div>`)];
}

/**
 * @param {Cluster} cluster
 * @param {Member} member
 * @returns {Fact[]}
 */
function absence(cluster, member) {
  return member.state === 'down' && member.name ? [['Down', downSince(member, cluster.members)]] : [];
}

/**
 * @param {Member} member
 * @returns {Fact[]}
 */
function lag(member) {
  const entries = lagOf(member);
  return entries === undefined ? [] : [['Lag', plural(entries, 'entry', 'entries')]];
}

/**
 * @param {Cluster} cluster
 * @param {UpMember} member
 * @returns {Fact[]}
 */
function figures(cluster, member) {
  const leader = answering(cluster).find((each) => each.leader);
  const roundTrip = mean(leader?.roundTrips[member.id]);
  const logSync = mean(member.logSyncs);
  return [
    ['Applied', `Entry ${count(member.appliedIndex)}, term ${count(member.term)}`],
    ['Watchers', member.slowWatchers ? `${count(member.watchers)}, ${count(member.slowWatchers)} lagging` : count(member.watchers)],
    ['Heap', `${size(member.heapUsed)} of ${size(member.heapMax)}`],
    ['Data', `${size(member.dataSize)}${session.root ? ` in ${plural(member.keys, 'key')}` : ''}, including history`],
    ...optional('Quota', member.quota, size),
    ...optional('Disk free', member.diskFree, size),
    ...optional('Log fsync', logSync, (seconds) => `${latency(seconds)} on average`),
    ['Uptime', duration(member.uptimeSeconds)],
    ['Version', member.version],
    ...optional('Round trip', roundTrip, (seconds) => `${latency(seconds)} from the leader`),
  ];
}

/**
 * @param {string} title
 * @param {number | undefined} value
 * @param {(value: number) => string} format
 * @returns {Fact[]}
 */
function optional(title, value, format) {
  return value === undefined ? [] : [[title, format(value)]];
}

/**
 * @param {Cluster} cluster
 * @param {Member} member
 * @param {Options} options
 */
function leaderButton(cluster, member, { stale, onMakeLeader }) {
  if (stale) {
    return nothing;
  }
  if (member.leader) {
    const followers = cluster.members.filter((each) => !each.leader && each.state !== 'down');
    return html`<footer class="muted">
      ${cluster.members.length === 1 ? 'Single-member cluster' : `Replicating to ${plural(followers.length, 'member')}`}
    </footer>`;
  }
  if (!onMakeLeader || !cluster.leader || member.learner || member.state === 'down') {
    return nothing;
  }
  return html`<footer>
    <button
      class="small"
      aria-label="Make leader: ${member.name}"
      @click=${() => onMakeLeader(member)}
    >
      ${icon('crown')} Make leader
    </button>
  </footer>`;
}

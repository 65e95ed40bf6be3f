// Judges a cluster: what is wrong with it, and what to do about that.

import { html } from 'lit';
import { count, plural, since, size } from '../../lib/format.js';
import { downSince, isIsolatedReplica } from '../cluster/model.js';
import { dangers } from './dangers.js';

/**
 * @typedef {object} Member the figures are absent unless its state is "up"
 * @property {string} id
 * @property {string} name empty until it has started
 * @property {boolean} learner
 * @property {boolean} leader
 * @property {boolean} self
 * @property {boolean} reachable
 * @property {'up' | 'down' | 'silent'} state
 * @property {number} [lag]
 * @property {number} [downSeconds] absent if the page's member has not reached it since its start
 * @property {string} [engine]
 * @property {number} [revision]
 * @property {number} [keys]
 * @property {number} [watchers]
 * @property {number} [dbSize]
 * @property {number} [quota]
 * @property {number} [quotaUsed]
 * @property {number} [historySeconds] how far back the history reaches, at least
 * @property {number} [historyShare] the part of the store that the leader can drop for space
 * @property {number} [diskFree]
 * @property {number} [diskSize]
 * @property {boolean} [diskFull] whether so little is free that writes are refused
 * @property {number} [uptimeSeconds]
 * @property {boolean} [receivingSnapshot]
 * @property {import('./dangers.js').Danger[]} [dangers]
 * @property {import('./traffic.js').Traffic} [traffic]
 */

/** @typedef {import('../cluster/replicas.js').Replica} Replica */
/** @typedef {import('./regions.js').Region} Region */
/** @typedef {{voters: number, up: number, quorum: number, text: string}} Tolerance how many failures the cluster survives */
/** @typedef {{term: number, leaderlessSeconds: number, tolerance: Tolerance, members: Member[], replicas: Replica[], regions?: Region[], alarms: {member: string, type: string}[]}} Cluster */
/** @typedef {{tone: 'warn' | 'bad', title: string, advice: unknown}} Finding */

/** Entries; a busy member that keeps up has fewer on their way. */
export const LAGGING = 5000;
const NEARLY_FULL = 0.8;

/** A disk is nearly full when less than both is free, as for the alert MooringDiskNearlyFull. */
const DISK_FREE_SHARE = 0.15;
const DISK_FREE_BYTES = 10 * 1024 ** 3;

/** @param {Member} member */
export function nameOf(member) {
  return member.name || member.id;
}

/**
 * Returns what needs attention, the worst first.
 *
 * @param {Cluster} cluster
 * @returns {Finding[]}
 */
export function findings({ members, replicas = [], alarms, leaderlessSeconds, tolerance }) {
  /** @type {Finding[]} */
  const found = [...Map.groupBy(alarms, ({ type }) => type)].map(([type, raised]) => {
    const ids = raised.map(({ member }) => member);
    const raisers = ids.map((id) => members.find((member) => member.id === id));
    const names = raisers.map((raiser, i) => (raiser ? nameOf(raiser) : ids[i]));
    return alarm(type, names, raisers);
  });
  const hasLeader = members.some((member) => member.leader);
  const hasQuorum = tolerance.up >= tolerance.quorum;
  const down = members.filter((member) => !member.reachable && !member.learner);
  // A partitioned replica cannot tell whether the members are down, so it must not suggest a recovery.
  if (isIsolatedReplica({ members, replicas })) {
    return [replicaWithoutLeader(leaderlessSeconds), ...found];
  }
  if (!hasLeader) {
    found.unshift(hasQuorum ? election(leaderlessSeconds) : lossOfQuorum(tolerance, down, leaderlessSeconds));
  }

  // Each cause is reported once. A loss of quorum names the unreachable voters, and they explain a low tolerance.
  const remaining = hasLeader || hasQuorum ? members : members.filter((member) => !down.includes(member));
  return [
    ...found,
    ...remaining.flatMap((member) => trouble(member, members, hasLeader && hasQuorum)),
    ...dangers({ members: [...members, ...replicas] }, down.length > 0 ? ['low-tolerance'] : []),
  ];
}

/**
 * @param {number} leaderlessSeconds
 * @returns {Finding}
 */
function election(leaderlessSeconds) {
  return {
    tone: 'bad',
    title: `No leader ${since(leaderlessSeconds)}`,
    advice: 'A leader election is in progress. If it does not finish, check the server logs for a slow disk or network.',
  };
}

/**
 * @param {number} leaderlessSeconds
 * @returns {Finding}
 */
function replicaWithoutLeader(leaderlessSeconds) {
  return {
    tone: 'bad',
    title: `This read replica has had no leader ${since(leaderlessSeconds)}`,
    advice: 'It serves only its last known data. Check its connection to the members, and open the console of a member to see their state.',
  };
}

/**
 * @param {Tolerance} tolerance
 * @param {Member[]} down the unreachable voting members
 * @param {number} leaderlessSeconds
 * @returns {Finding}
 */
function lossOfQuorum({ voters, quorum }, down, leaderlessSeconds) {
  const names = new Intl.ListFormat('en').format(down.map(nameOf));
  return {
    tone: 'bad',
    title: `Quorum lost: no leader ${since(leaderlessSeconds)}`,
    advice: html`This member cannot reach ${names}, and a quorum requires ${quorum} of the ${voters} voting members.
      Writes, most reads and membership changes will fail until you start the missing members or restore connectivity.
      Only if the quorum is permanently lost: stop all surviving members, compare them with <code>mooring recover</code>,
      and confirm the recovery only on the most up-to-date one. Recovery may lose the most recent writes.`,
  };
}

/**
 * @param {string} type
 * @param {string[]} names of the members that have raised it
 * @param {(Member | undefined)[]} raisers those members, if they are still in the cluster
 * @returns {Finding}
 */
function alarm(type, names, raisers) {
  const all = new Intl.ListFormat('en').format(names);
  const several = names.length > 1;
  // A full disk needs more urgent action than a full quota.
  const worst = Math.max(0, raisers.findIndex((raiser) => raiser?.diskFull));
  return type === 'NOSPACE'
    ? {
        tone: 'bad',
        title: `Alarm NOSPACE: ${all} ${several ? 'are' : 'is'} out of space`,
        advice: html`Writes that need more space are rejected. ${several ? `${names[worst]}:` : ''}
        ${spaceAdvice(names[worst], raisers[worst])}`,
      }
    : {
        tone: 'bad',
        title: `Alarm ${type}: ${all} ${several ? 'report' : 'reports'} a state hash mismatch`,
        advice: html`Writes are rejected. Remove the members whose data has diverged, then run <code>mooring alarm disarm</code>.`,
      };
}

/**
 * Says what is full, and how to get space.
 *
 * @param {string} name
 * @param {Member | undefined} member
 */
function spaceAdvice(name, member) {
  if (member?.diskFull) {
    return diskAdvice(member);
  }
  const shrink = html`Delete keys and run <code>mooring compact current</code>, or restart the members with a larger
    <code>--quota-backend-bytes</code>.`;
  if (member?.diskFull === false && member.quota) {
    return html`It has used ${size(member.quotaUsed ?? 0)} of its quota of ${size(member.quota)}. ${shrink}`;
  }
  return html`Check the server log on ${name} to see whether its disk or its quota is full. If it is the quota: ${shrink}`;
}

/**
 * Begins with what takes most of the disk: the store, or other files.
 *
 * @param {Member} member
 */
function diskAdvice({ diskFree = 0, diskSize = 0, dbSize = 0 }) {
  const figures = `Its disk has ${size(diskFree)} of ${size(diskSize)} free, and the store uses ${size(dbSize)}.`;
  return dbSize > (diskSize - diskFree) / 2
    ? html`${figures} Expand the disk, or delete keys and run <code>mooring compact current</code>.`
    : `${figures} Remove other files from the disk, such as logs and backups, or expand it.`;
}

/** @param {Member} member */
function isDiskNearlyFull({ diskFree = Infinity, diskSize = 0 }) {
  return diskFree < Math.min(DISK_FREE_SHARE * diskSize, DISK_FREE_BYTES);
}

/**
 * @param {Member} member
 * @param {Member[]} members
 * @param {boolean} hasQuorum whether the cluster can change its membership
 * @returns {Finding[]}
 */
function trouble(member, members, hasQuorum) {
  const { lag = 0, quota = 0, quotaUsed = 0 } = member;
  /** @type {(title: string, advice: unknown) => Finding[]} */
  const warn = (title, advice) => [{ tone: 'warn', title: `${nameOf(member)} ${title}`, advice }];
  if (!member.reachable) {
    const replace = html`If its data is lost, start it with an empty data directory. With <code>--initial-cluster-state join</code>
      or <code>auto</code>, it rejoins automatically. Otherwise, run <code>mooring member remove ${member.id}</code> and add a new member.`;
    return member.name
      ? warn(`has been unreachable ${downSince(member, members)}`, html`Start the member, or check its network connectivity. ${hasQuorum ? replace : ''}`)
      : warn('was added but has not started', html`Start it with <code>--initial-cluster-state existing</code>.`);
  }
  if (member.state === 'silent') {
    return warn('is connected but unresponsive', 'It may be starting, overloaded or paused. If this persists, check its server log.');
  }
  if (lag >= LAGGING) {
    return warn(
      `is ${plural(lag, 'entry', 'entries')} behind the leader`,
      member.receivingSnapshot
        ? 'It is receiving a Raft snapshot and will catch up automatically.'
        : 'If the lag does not decrease, its disk or network is too slow for the current write rate.',
    );
  }
  // The alarm tells of a voter's disk that is full.
  if (isDiskNearlyFull(member) && (member.learner || !member.diskFull)) {
    return warn('is running out of disk space', html`${diskAdvice(member)} If the disk fills up, the whole cluster rejects writes.`);
  }
  // History that the leader drops when it needs the space never fills the store.
  const droppable = Math.max(0, ...members.map(({ historyShare = 0 }) => historyShare));
  if (quota > 0 && quotaUsed * (1 - droppable) >= NEARLY_FULL * quota && !member.diskFull) {
    return warn(
      `has used ${count((100 * quotaUsed) / quota)}% of its quota`,
      `Writes will be rejected at ${size(quota)}. Delete keys and compact the history, or raise the quota.`,
    );
  }
  return [];
}

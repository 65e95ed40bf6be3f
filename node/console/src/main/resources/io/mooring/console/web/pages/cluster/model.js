// What the routes `members` and `members/activity` answer.

import { duration, since } from '../../lib/format.js';

/** @typedef {{count: number, seconds: number}} Durations The number and the sum since the start. */

/**
 * @typedef {object} Identity
 * @property {string} id
 * @property {string} name Empty until the member has started once.
 * @property {boolean} learner
 * @property {boolean} leader
 * @property {boolean} self
 * @property {string[]} clientUrls
 * @property {string[]} peerUrls
 * @property {number} [lag]
 * @property {number} [downSeconds] Absent if the page's member has not reached it since its start.
 */

/**
 * @typedef {object} Figures
 * @property {'up'} state
 * @property {string} version
 * @property {string} engine
 * @property {number} uptimeSeconds
 * @property {number} heapUsed
 * @property {number} heapMax
 * @property {number} term
 * @property {number} appliedIndex
 * @property {number} revision
 * @property {number} keys
 * @property {number} dataSize
 * @property {number} dbSize
 * @property {number} dbSizeInUse
 * @property {number} engineFiles
 * @property {number} engineFilesInUse
 * @property {number} engineHeap
 * @property {number} backlogSize
 * @property {number} openSnapshots
 * @property {number} removedVersions
 * @property {number} [quota]
 * @property {number} [diskFree]
 * @property {Durations} logSyncs
 * @property {Durations} engineWrites
 * @property {Record<string, Durations>} roundTrips
 * @property {Record<'reads' | 'writes', {counts: number[], seconds: number}>} traffic
 * @property {number} watchers
 * @property {number} slowWatchers
 * @property {{to: string, sent: number}[]} sendingSnapshots
 * @property {boolean} receivingSnapshot
 */

/** @typedef {Identity & Figures} UpMember */
/** @typedef {UpMember | (Identity & {state: 'down' | 'silent'})} Member */

/**
 * @typedef {object} Cluster
 * @property {string} clusterId
 * @property {string | null} leader
 * @property {number} term
 * @property {{term: number, leader: string, ageSeconds: number, leaderlessSeconds: number}[]} terms
 * @property {Member[]} members
 * @property {import('./replicas.js').Replica[]} replicas
 */

/**
 * @typedef {object} SlowRequest
 * @property {number} ageSeconds
 * @property {string} kind
 * @property {string} subject
 * @property {number} size
 * @property {number} seconds
 * @property {string} cause
 * @property {string} stages
 * @property {string} ending
 * @property {string} client
 */

/**
 * @typedef {object} LaggingStream
 * @property {'key' | 'prefix' | 'range'} shape
 * @property {string} key In base64, as is the end.
 * @property {string} end
 * @property {number} lagRevisions
 * @property {number} watchers
 * @property {boolean} clientIsSlow
 */

/** @typedef {Record<string, {slowRequests: SlowRequest[], laggingStreams: LaggingStream[]}>} Activities */

/**
 * The name of a member or read replica, or its id if it has none or was removed.
 *
 * @param {Cluster} cluster
 * @param {string} id
 */
export function nameOf(cluster, id) {
  return [...cluster.members, ...cluster.replicas].find((each) => each.id === id)?.name || id;
}

/**
 * The members that have told their figures.
 *
 * @param {Cluster} cluster
 */
export function answering(cluster) {
  return cluster.members.filter((member) => member.state === 'up');
}

/**
 * Whether the page is served by a read replica without a leader. It cannot tell whether the members
 * are down or only unreachable from here.
 *
 * @param {{members: {leader: boolean}[], replicas?: {self: boolean}[]}} cluster
 */
export function isIsolatedReplica({ members, replicas = [] }) {
  return replicas.some(({ self }) => self) && !members.some(({ leader }) => leader);
}

/** @param {Durations | undefined} durations */
export function mean(durations) {
  return durations?.count ? durations.seconds / durations.count : undefined;
}

/**
 * Since when the page's member has not reached another.
 *
 * @param {{downSeconds?: number}} member
 * @param {{self: boolean, name: string, uptimeSeconds?: number}[]} members
 */
export function downSince({ downSeconds }, members) {
  if (downSeconds !== undefined) {
    return since(downSeconds);
  }
  const own = members.find((member) => member.self);
  return own?.uptimeSeconds === undefined ? '' : `at least ${since(own.uptimeSeconds)}, when ${own.name} started`;
}

/**
 * The lag of a member. That of one which is down stays 0 until the next write, which would reassure.
 *
 * @param {{state: string, lag?: number}} member
 */
export function lagOf({ state, lag }) {
  return state === 'down' && lag === 0 ? undefined : lag;
}

/** @param {number} seconds */
export function ago(seconds) {
  return seconds < 2 ? 'just now' : `${duration(seconds)} ago`;
}

import { html, nothing } from 'lit';
import { get } from '../lib/api.js';
import { Page } from '../lib/element.js';
import { count, plural } from '../lib/format.js';
import { session } from '../lib/session.js';
import { icon } from '../ui/icons.js';
import { failure, loading, pageHeader } from '../ui/parts.js';
import { downloadBackup, moveLeader } from './cluster/actions.js';
import { staleNotice } from '../ui/stale.js';
import { activityCards } from './cluster/activity.js';
import { enginesCard } from './cluster/engines.js';
import { memberCards } from './cluster/members.js';
import { snapshotsCard, termsCard } from './cluster/raft.js';

/** @import { Activities, Cluster, Member } from './cluster/model.js' */

const MEMBERS_MS = 1000;
const ACTIVITY_MS = 2000;

/** The members with their engines, the history of leaders, and what is slow. */
class ClusterPage extends Page {
  static properties = {
    cluster: { state: true },
    activities: { state: true },
    error: { state: true },
    activityError: { state: true },
    moving: { state: true },
  };

  constructor() {
    super();
    /** @type {Cluster | null} */
    this.cluster = null;
    /** @type {Activities | null} */
    this.activities = null;
    /** @type {unknown} */
    this.error = null;
    /** @type {unknown} */
    this.activityError = null;
    /** The id of the member that is being made the leader. */
    this.moving = '';
  }

  connectedCallback() {
    super.connectedCallback();
    this.poll(MEMBERS_MS, () => this.loadMembers());
    if (session.root) {
      this.poll(ACTIVITY_MS, () => this.loadActivity());
    }
  }

  async loadMembers() {
    try {
      this.cluster = await get('members', {}, { signal: this.signal });
      this.error = null;
    } catch (error) {
      this.error = error;
    }
  }

  async loadActivity() {
    try {
      this.activities = (await get('members/activity', {}, { signal: this.signal })).members;
      this.activityError = null;
    } catch (error) {
      this.activityError = error;
    }
  }

  /**
   * @param {Cluster} cluster
   * @param {Member} member
   */
  async makeLeader(cluster, member) {
    await moveLeader(cluster, member, () => (this.moving = member.id));
    await this.loadMembers();
    this.moving = '';
  }

  render() {
    const cluster = this.cluster;
    if (!cluster) {
      return html`${pageHeader('Cluster and engines', '')}
      ${this.error ? failure(this.error) : loading()}`;
    }
    const selected = this.params.get('member') ?? '';
    return html`
      ${pageHeader(
        'Cluster and engines',
        html`${plural(cluster.members.length, 'member')} · Raft term ${count(cluster.term)} · Cluster ID
          <span class="mono">${cluster.clusterId}</span>`,
        session.root
          ? html`<button @click=${() => downloadBackup(cluster)}>
              ${icon('download')} Download backup
            </button>`
          : nothing,
      )}
      <div class="stack">
        ${staleNotice(this.error)}
        ${memberCards(cluster, {
          selected,
          moving: this.moving,
          onMakeLeader: session.root ? (member) => this.makeLeader(cluster, member) : null,
        })}
        ${enginesCard(cluster, selected)}
        <div class="grid">${termsCard(cluster)} ${snapshotsCard(cluster)}</div>
        ${activityCards(cluster, this.activities, this.activityError, selected)}
      </div>
    `;
  }
}

customElements.define('mc-cluster-page', ClusterPage);

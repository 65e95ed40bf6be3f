import { html, nothing } from 'lit';
import { get } from '../lib/api.js';
import { Page } from '../lib/element.js';
import { clock, count, plural } from '../lib/format.js';
import { Query } from '../lib/query.js';
import { session } from '../lib/session.js';
import { icon } from '../ui/icons.js';
import { notice, pageHeader } from '../ui/parts.js';
import { downloadBackup, moveLeader } from './cluster/actions.js';
import { show } from '../ui/stale.js';
import { activityCards } from './cluster/activity.js';
import './cluster/clients.js';
import { enginesCard } from './cluster/engines.js';
import { memberCards } from './cluster/members.js';
import { snapshotsCard, termsCard } from './cluster/raft.js';
import { replicasCard } from './cluster/replicas.js';
import { findings } from './overview/health.js';

/** @import { Activities, Cluster, Member } from './cluster/model.js' */
/** @import { Cluster as Health } from './overview/health.js' */

const MEMBERS_MS = 1000;
const ACTIVITY_MS = 2000;

/** The members with their engines, the history of leaders, and what is slow. */
class ClusterPage extends Page {
  /** @type {Query<Cluster & Health>} */
  #cluster = new Query(this);
  /** @type {Query<Activities>} */
  #activities = new Query(this);

  connectedCallback() {
    super.connectedCallback();
    session.addEventListener('change', () => this.requestUpdate(), { signal: this.signal });
    this.poll(MEMBERS_MS, () => this.#loadMembers());
    if (session.root) {
      const read = async (/** @type {AbortSignal} */ signal) =>
        (await get('members/activity', {}, { signal })).members;
      this.poll(ACTIVITY_MS, () => this.#activities.refresh(read));
    }
  }

  #loadMembers() {
    return this.#cluster.refresh((signal) => get('members', {}, { signal }));
  }

  /**
   * @param {Cluster} cluster
   * @param {Member} member
   */
  async #makeLeader(cluster, member) {
    await moveLeader(cluster, member);
    await this.#loadMembers();
  }

  render() {
    const cluster = this.#cluster.value;
    return html`
      ${pageHeader(
        'Cluster and engines',
        cluster &&
          html`${plural(cluster.members.length, 'member')} · Raft term ${count(cluster.term)} · Cluster ID
            <span class="mono">${cluster.clusterId}</span>`,
        cluster && session.root
          ? html`<button @click=${() => downloadBackup(cluster)}>
              ${icon('download')} Download backup
            </button>`
          : nothing,
      )}
      <div class="stack">${show(this.#cluster, (cluster) => this.#content(cluster))}</div>
    `;
  }

  /** @param {Cluster & Health} cluster */
  #content(cluster) {
    const selected = this.params.get('member') ?? '';
    const stale = Boolean(this.#cluster.error || session.lostSince);
    return html`
      ${(stale ? [] : findings(cluster))
        .filter(({ tone }) => tone === 'bad')
        .map(({ tone, title, advice }) => notice(tone, title, html`<p>${advice}</p>`))}
      <p>
        ${stale
          ? `The current state of the members is unknown. These figures are from ${clock(this.#cluster.readAt)}.`
          : cluster.tolerance.text}
      </p>
      ${memberCards(cluster, {
        selected,
        stale,
        onMakeLeader: session.root ? (member) => this.#makeLeader(cluster, member) : null,
      })}
      ${replicasCard(cluster, stale)} ${enginesCard(cluster, selected)}
      <div class="grid">${termsCard(cluster)} ${snapshotsCard(cluster)}</div>
      ${session.root ? html`<mc-busiest-clients></mc-busiest-clients>` : nothing}
      ${activityCards(cluster, this.#activities, selected)}
    `;
  }
}

customElements.define('mc-cluster-page', ClusterPage);

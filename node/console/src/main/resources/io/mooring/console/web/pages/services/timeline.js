import { html, nothing } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import { explain } from '../../lib/api.js';
import { Element } from '../../lib/element.js';
import { clock } from '../../lib/format.js';
import { icon } from '../../ui/icons.js';
import { card, loading, notice } from '../../ui/parts.js';
import { serviceLink, statusReasons, STATUSES } from './labels.js';
import { changeKey } from './live.js';
import { rowKey } from './model.js';

/** @import { Change, Instance } from './model.js' */

const MARKS = /** @type {const} */ ({
  arrived: ['arrow-up', 'ok'],
  left: ['arrow-down', 'bad'],
  changed: ['refresh', 'info'],
});

const STATUS_ICONS = /** @type {const} */ ({ UP: 'check', STARTING: 'clock', DOWN: 'warning', DRAINED: 'pause' });

/** The fields whose change is named. @type {(keyof Instance)[]} */
const FIELDS = ['endpoints', 'version', 'weight', 'priority', 'metadata', 'checks'];

/** Departures outlive all other changes, so a list that has lost changes between them ends with one. */
const ONLY_DEPARTURES =
  'An instance that left may have registered again: a member keeps departures longer than other changes, and only departures survive its restart.';

/** The latest arrivals, departures and changes. It can be paused, to read it during a storm. */
class Timeline extends Element {
  static properties = {
    changes: { attribute: false },
    service: {},
    loaded: { attribute: false },
    error: { attribute: false },
    live: { attribute: false },
    unresponsive: { attribute: false },
    paused: { state: true },
  };

  constructor() {
    super();
    /** @type {Change[]} The newest first. */
    this.changes = [];
    /** The selected service, or empty. */
    this.service = '';
    /** Whether the earlier changes have been read. */
    this.loaded = false;
    /** @type {unknown} Why they could not be read. */
    this.error = null;
    /** Whether the stream of changes is open. */
    this.live = true;
    /** @type {string[]} The members whose departures may be missing. */
    this.unresponsive = [];
    /** @type {Change[] | null} What is shown while it is paused. */
    this.paused = null;
  }

  /** @param {Map<PropertyKey, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('service')) {
      this.paused = null;
    }
  }

  render() {
    const changes = (this.paused ?? this.changes).filter((change) => !isEcho(change));
    const toggle = html`<button class="small quiet" @click=${() => (this.paused = this.paused ? null : this.changes)}>
      ${icon(this.paused ? 'play' : 'pause')} ${this.paused ? 'Resume' : 'Pause'}
    </button>`;
    const state = this.paused ? 'Paused' : this.live ? 'Live' : 'Out of date: reconnecting';
    const hint = this.unresponsive.length
      ? `${state}. Earlier departures may be missing: ${this.unresponsive.join(', ')} did not respond`
      : state;
    const failure = this.error
      ? html`<div class="stale">${notice('warn', 'Earlier changes could not be loaded', `${explain(this.error)} Retrying.`)}</div>`
      : nothing;
    return card({ title: 'Timeline', hint, actions: toggle, flush: true }, html`${failure}${this.#list(changes)}`);
  }

  /** @param {Change[]} changes */
  #list(changes) {
    if (changes.length > 0) {
      return html`<ol class="timeline" tabindex="0" aria-label="Latest changes">
        ${repeat(changes, changeKey, (change) => this.#entry(change))}
      </ol>
      ${changes.at(-1)?.reason ? html`<p class="timeline-end list-end muted">${ONLY_DEPARTURES}</p>` : nothing}`;
    }
    if (this.error) {
      return nothing;
    }
    return this.loaded ? html`<p class="timeline-empty muted">No recent changes.</p>` : loading();
  }

  /** @param {Change} change */
  #entry(change) {
    const { instance, previous, time, type } = change;
    const newStatus = type === 'changed' && previous?.status !== instance.status;
    const [symbol, tone] = newStatus ? [STATUS_ICONS[instance.status], STATUSES[instance.status][1]] : MARKS[type];
    return html`<li class="tone-${tone}">
      <time class="muted num" datetime=${time} title=${time}>${clock(Date.parse(time))}</time>
      <span class="mark">${icon(symbol)}</span>
      <span class="what">
        <span class="mono">${instance.address || instance.id}</span>
        ${this.service
          ? nothing
          : html`<span class="muted">of</span> <a href=${serviceLink(instance.service)}>${instance.service}</a>`}
        ${describe(change)}
      </span>
    </li>`;
  }
}

/**
 * The fields that differ. The weight is also stored in the metadata, but counts only once.
 *
 * @param {Instance} previous
 * @param {Instance} instance
 */
function changedFields(previous, instance) {
  const [before, after] = [previous, instance].map((each) => ({ ...each, metadata: { ...each.metadata, weight: undefined } }));
  return FIELDS.filter((field) => JSON.stringify(before[field]) !== JSON.stringify(after[field]));
}

/**
 * Whether a change only copies an override into the instance's key. The override has its own entry.
 *
 * @param {Change} change
 */
function isEcho({ instance, previous }) {
  if (previous?.status !== instance.status || previous.lease?.id !== instance.lease?.id || changedFields(previous, instance).length > 0) {
    return false;
  }
  return previous.key === instance.key ? previous.metadata.weight !== instance.metadata.weight : rowKey(previous) === rowKey(instance);
}

/** @param {Change} change */
function describe({ type, instance, previous, reason: cause, clientAddress }) {
  const status = STATUSES[instance.status][0].toLowerCase();
  if (type === 'left') {
    const source = clientAddress ? ` (from ${clientAddress})` : '';
    return cause ? `left: ${cause}${source}` : 'no longer matches the filter';
  }
  if (type === 'arrived') {
    return instance.status === 'UP' ? 'registered' : `registered (${status})`;
  }
  if (previous?.status !== instance.status) {
    const reason = instance.status === 'UP' ? '' : statusReasons(instance).join('; ');
    return reason ? `is ${status}: ${reason}` : `is ${status}`;
  }
  if (previous.lease?.id !== instance.lease?.id) {
    return 'has a new lease';
  }
  const fields = changedFields(previous, instance).map((field) =>
    field === 'weight' || field === 'priority' ? `${field} from ${previous[field]} to ${instance[field]}` : field,
  );
  if (fields.length > 0) {
    return `changed its ${fields.join(', ')}`;
  }
  if (previous.key !== instance.key) {
    return `moved to the key ${instance.key}`;
  }
  // Only an override can change an instance without writing its key.
  return previous.modRevision === instance.modRevision ? 'had its override changed' : 'rewrote its key, with no change to the fields shown here';
}

customElements.define('mc-timeline', Timeline);

import { html, nothing } from 'lit';
import { live } from 'lit/directives/live.js';
import { repeat } from 'lit/directives/repeat.js';
import { post, request } from '../lib/api.js';
import { API } from '../lib/catalogue.js';
import { Element } from '../lib/element.js';
import { plural } from '../lib/format.js';
import { NAMESPACES, current, namespace, navigate } from '../lib/router.js';
import { session } from '../lib/session.js';
import { ask } from '../ui/dialog.js';

const REFRESH_MS = 3000;

/** No name of a namespace has such a character. */
const OTHER = '+';

const NAME = '(?!-)[a-z0-9\\-]{1,63}(?<!-)';

/** The switch between the namespaces that have services or keys. */
class Namespaces extends Element {
  static properties = { known: { state: true }, withKeys: { state: true } };

  constructor() {
    super();
    /** @type {{name: string, problems: number}[] | null} null without a catalogue */
    this.known = null;
    /** @type {string[]} */
    this.withKeys = [];
  }

  connectedCallback() {
    super.connectedCallback();
    const { signal } = this;
    addEventListener('hashchange', () => this.requestUpdate(), { signal });
    this.poll(REFRESH_MS, async () => {
      // The pages tell of a failure.
      const answer = await request('GET', `${API}namespaces`, { signal }).catch(() => null);
      if (answer && !this.known) {
        leaveForeignDefault(answer.namespaces);
      }
      this.known = answer?.namespaces ??
        this.known?.map(({ name }) => ({ name, problems: 0 })) ?? null;
    });
    this.poll(REFRESH_MS, async () => {
      this.withKeys = await namespacesWithKeys(signal).catch(() => this.withKeys);
    });
  }

  render() {
    const problems = new Map(this.known?.map((each) => [each.name, each.problems]));
    const names = [...new Set(['default', ...[...problems.keys(), ...this.withKeys, namespace()].sort()])];
    if (!this.known && names.length === 1) {
      return nothing;
    }
    return html`<label class="namespaces">
      <span>Namespace</span>
      <select @change=${this.#choose}>
        ${repeat(
          names,
          (name) => name,
          (name) =>
            html`<option value=${name} .selected=${live(name === namespace())}>
              ${name}${problems.get(name) ? ` (${plural(problems.get(name) ?? 0, 'problem')})` : ''}
            </option>`,
        )}
        <option value=${OTHER}>Other…</option>
      </select>
    </label>`;
  }

  /** @param {Event} event */
  async #choose(event) {
    const { value } = /** @type {HTMLSelectElement} */ (event.target);
    const { page } = current();
    const open = (/** @type {string} */ name) => navigate(page, { namespace: name });
    if (value !== OTHER) {
      open(value);
      return;
    }
    await ask({
      title: 'Open a namespace',
      body: 'A namespace is created automatically when the first instance or key is stored in it.',
      fields: [{ name: 'name', label: 'Name', required: true, pattern: NAME, hint: 'Lowercase letters, digits and hyphens' }],
      action: 'Open',
    }, ({ name }) => open(name));
    this.requestUpdate();
  }
}

/**
 * Lists the namespaces in which the user can read a key, as far as one page of the tree reaches.
 *
 * @param {AbortSignal} signal
 */
async function namespacesWithKeys(signal) {
  /** @type {{rows: {key: string}[]}} */
  const { rows } = await post('keys/tree', { prefix: btoa(NAMESPACES) }, { signal });
  const folder = new RegExp(`^${NAMESPACES}(${NAME})/$`);
  return rows.flatMap(({ key }) => folder.exec(atob(key))?.[1] ?? []);
}

/**
 * Opens the first namespace of a user who sees nothing in the default one, which would look healthy.
 * A link to a key or lock stays, because it would name a different one there.
 *
 * @param {{name: string}[]} visible
 */
function leaveForeignDefault(visible) {
  const { page, params } = current();
  const pinned = params.has('namespace') || (['keys', 'leases'].includes(page) && params.size > 0);
  if (!session.root && !pinned && visible.length > 0 && visible.every(({ name }) => name !== 'default')) {
    params.set('namespace', visible[0].name);
    navigate(page, params, { replace: true });
  }
}

customElements.define('mc-namespaces', Namespaces);

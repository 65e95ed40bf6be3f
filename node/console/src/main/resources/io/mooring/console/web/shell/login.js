import { html, nothing } from 'lit';
import { explain } from '../lib/api.js';
import { drafts } from '../lib/drafts.js';
import { Element } from '../lib/element.js';
import { session } from '../lib/session.js';
import { notice } from '../ui/parts.js';
import { logIn, logOut } from './connection.js';

/** The form for the name and the password of one of etcd's users. */
class Login extends Element {
  static properties = { error: { state: true }, busy: { state: true } };

  constructor() {
    super();
    this.error = '';
    this.busy = false;
  }

  firstUpdated() {
    this.#field(session.expired ? 'password' : 'username').focus();
  }

  render() {
    return html`<form class="stack" @submit=${this.#submit}>
      <img src="logo.svg" width="40" height="40" alt="" />
      <div>
        <h1>${session.expired ? 'Log in again' : 'Log in to Mooring'}</h1>
        <p class="muted">
          ${session.expired ? 'Your session has expired. Log in to continue where you left off.' : 'Enter your username and password for this cluster.'}
        </p>
      </div>
      <label class="field">
        Username
        <input name="username" autocomplete="username" autocapitalize="off" spellcheck="false" required .value=${session.user} />
      </label>
      <label class="field">Password <input name="password" type="password" autocomplete="current-password" /></label>
      ${session.expired && drafts.size > 0 ? html`<p class="muted">Logging in as a different user discards your unsaved changes.</p>` : nothing}
      ${this.error ? html`<div role="alert">${notice('bad', this.error)}</div>` : nothing}
      <button class="primary" ?disabled=${this.busy}>Log in</button>
      ${session.expired ? html`<button type="button" class="quiet" @click=${logOut}>Log out</button>` : nothing}
      ${isSecureContext ? nothing : html`<p class="muted">This connection does not use TLS, so your password will be sent unencrypted.</p>`}
    </form>`;
  }

  /** @param {SubmitEvent} event */
  async #submit(event) {
    event.preventDefault();
    this.busy = true;
    this.error = '';
    try {
      await logIn(this.#field('username').value, this.#field('password').value);
    } catch (error) {
      const text = explain(error);
      this.error = text.includes('invalid user ID or password') ? 'Invalid username or password.' : text;
      this.#field('password').select();
    } finally {
      this.busy = false;
    }
  }

  /** @param {string} name */
  #field(name) {
    return /** @type {HTMLInputElement} */ (this.querySelector(`[name=${name}]`));
  }
}

customElements.define('mc-login', Login);

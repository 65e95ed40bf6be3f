import { html, nothing } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import { drafts } from '../lib/drafts.js';
import { Element } from '../lib/element.js';
import { clock } from '../lib/format.js';
import { current, href, namespace, navigate } from '../lib/router.js';
import { session } from '../lib/session.js';
import { icon } from '../ui/icons.js';
import { empty, failure, loading, notice, pageHeader } from '../ui/parts.js';
import { clearToasts, toast } from '../ui/toast.js';
import { checkSession, logOut } from './connection.js';
import './login.js';
import './namespaces.js';
import { isDark, switchTheme } from './theme.js';

const CHECK_MS = 1500;

/**
 * The page "keys" is the element mc-keys-page of pages/keys.js.
 *
 * @type {{name: string, title: string, symbol: import('../ui/icons.js').IconName}[]}
 */
const PAGES = [
  { name: 'overview', title: 'Overview', symbol: 'overview' },
  { name: 'services', title: 'Services', symbol: 'services' },
  { name: 'keys', title: 'Keys', symbol: 'key' },
  { name: 'leases', title: 'Leases', symbol: 'lease' },
  { name: 'cluster', title: 'Cluster', symbol: 'cluster' },
];

/** The frame of the console: the login, the navigation, the state of the connection, and one page. */
class App extends Element {
  #link = current();
  /** @type {import('../lib/element.js').Page | undefined} */
  #page;
  /**
   * For which page, namespace, user, permissions and cluster #page was made. Its data is invalid
   * once any of them changes.
   */
  #made = '';
  /** @type {Set<string>} pages whose files did not arrive; a browser does not try a module twice */
  #missing = new Set();
  #seen = { user: '', permissions: '' };

  connectedCallback() {
    super.connectedCallback();
    const { signal } = this;
    session.addEventListener('change', () => this.#followSession(), { signal });
    addEventListener('themechange', () => this.requestUpdate(), { signal });
    addEventListener('hashchange', () => this.#follow(), { signal });
    this.poll(CHECK_MS, checkSession);
    // All at once, so that every page still opens when the member is lost.
    for (const { name } of PAGES) {
      import(`../pages/${name}.js`)
        .catch((error) => {
          this.#missing.add(name);
          reportError(error);
        })
        .finally(() => this.requestUpdate());
    }
  }

  #followSession() {
    const before = this.#seen;
    const { user, permissions } = session;
    this.#seen = { user, permissions };
    if (before.user && user !== before.user) {
      // Edits, messages and the link can reveal the previous user's keys. An unsaved edit stays open
      // only if authentication was disabled.
      if (session.authEnabled) drafts.clear();
      clearToasts();
      if (drafts.size === 0) navigate(this.#link.page, { namespace: 'default' }, { replace: true });
    } else if (before.user && permissions !== before.permissions) {
      toast('Your permissions have changed. The console shows only what you can now read.', 'warn');
    }
    this.requestUpdate();
  }

  #follow() {
    const before = this.#link.page;
    this.#link = current();
    this.requestUpdate();
    if (this.#link.page !== before) {
      scrollTo(0, 0);
      this.#focusPage();
    }
  }

  #focusPage() {
    this.querySelector('main')?.focus({ preventScroll: true });
  }

  get #needsLogin() {
    return session.authEnabled && !session.user;
  }

  willUpdate() {
    const { page, params } = this.#link;
    const title = this.#needsLogin ? 'Log in' : (PAGES.find(({ name }) => name === page)?.title ?? 'Page not found');
    document.title = [title, session.member?.name, 'Mooring'].filter(Boolean).join(' · ');
    const tag = `mc-${page}-page`;
    const ready = session.known && !this.#needsLogin && customElements.get(tag);
    const { user, permissions, member } = session;
    const wanted = ready ? `${page} ${namespace()} ${user} ${permissions} ${member?.cluster}` : '';
    if (wanted !== this.#made) {
      this.#made = wanted;
      this.#page = wanted ? /** @type {import('../lib/element.js').Page} */ (document.createElement(tag)) : undefined;
      this.#page?.classList.add('page');
    }
    if (this.#page) {
      this.#page.params = params;
    }
  }

  updated() {
    const again = /** @type {HTMLDialogElement | null} */ (this.querySelector('dialog.again'));
    if (again && !again.open) {
      again.showModal();
    }
  }

  render() {
    if (this.#needsLogin) {
      return html`<main class="entrance"><div class="card"><mc-login></mc-login></div></main>`;
    }
    return html`<div class="shell">
        <header class="rail">
          <button class="skip" @click=${this.#focusPage}>Skip to content</button>
          <a class="brand" href=${href('overview')}><img src="logo.svg" width="28" height="28" alt="" />Mooring</a>
          ${session.known ? keyed(session.user, html`<mc-namespaces></mc-namespaces>`) : nothing}
          <nav aria-label="Pages">
            ${PAGES.map(
              ({ name, title, symbol }) =>
                html`<a href=${href(name)} aria-current=${name === this.#link.page ? 'page' : nothing}>
                  ${icon(symbol)}${title}
                </a>`,
            )}
          </nav>
          <div class="foot">${this.#member()}${this.#account()}</div>
        </header>
        <main tabindex="-1" class=${session.lostSince ? 'disconnected' : nothing}>
          <div class="connection" role="status">${this.#connection()}</div>
          ${this.#page ?? this.#noPage()}
        </main>
      </div>
      ${session.expired
        ? html`<dialog class="again" aria-label="Log in again" @close=${() => this.requestUpdate()}>
            <mc-login></mc-login>
          </dialog>`
        : nothing}`;
  }

  #member() {
    const { member, lostSince } = session;
    return member
      ? html`<div class="member ${lostSince ? 'lost' : ''}">
          <i></i><strong class="truncate">${member.name || member.id}</strong>
          <small class="truncate" title="Mooring ${member.version}">${lostSince ? 'Disconnected' : 'Connected'}</small>
        </div>`
      : nothing;
  }

  #account() {
    const theme = isDark() ? 'Switch to light theme' : 'Switch to dark theme';
    return html`<div class="account">
      <span class="truncate">
        ${session.user ? html`${icon('user')} ${session.user}` : session.known ? 'Auth disabled' : nothing}
      </span>
      <button class="quiet" aria-label=${theme} title=${theme} @click=${switchTheme}>
        ${icon(isDark() ? 'sun' : 'moon')}
      </button>
      ${session.user
        ? html`<button class="quiet" aria-label="Log out" title="Log out" @click=${logOut}>${icon('exit')}</button>`
        : nothing}
    </div>`;
  }

  #connection() {
    const { member, lostSince, others } = session;
    const name = member?.name || 'the member';
    const elsewhere = others.length
      ? html`<p>
          Open this page on
          ${others.map((other, i) => html`${i ? ' or ' : ''}<a href=${other.console + location.hash}>${other.name}</a>`)}.
        </p>`
      : nothing;
    if (lostSince) {
      return notice(
        'warn',
        `Lost connection to ${name}`,
        html`<p>Showing data from ${clock(lostSince)}. The console will reconnect automatically.</p>
          ${elsewhere}`,
      );
    }
    // These two pages explain it in more detail.
    if (member && !member.hasLeader && !['overview', 'cluster'].includes(this.#link.page)) {
      return notice(
        'warn',
        `${name} has no leader`,
        html`<p>This page may be out of date, and changes fail until it can reach one.</p>`,
      );
    }
    if (member?.learner) {
      return notice('info', `${name} is a learner`, html`<p>It rejects most requests until it is promoted to a voting member.</p>${elsewhere}`);
    }
    return nothing;
  }

  #noPage() {
    const { page } = this.#link;
    if (!PAGES.some(({ name }) => name === page)) {
      return html`${pageHeader('Page not found')}
      ${empty('search', 'There is no page at this address', html`<a href=${href('overview')}>Go to the overview</a>`)}`;
    }
    if (!session.known && session.refusal) {
      return failure(session.refusal);
    }
    return this.#missing.has(page)
      ? empty('warning', 'This page failed to load', html`<button @click=${() => location.reload()}>Reload</button>`)
      : loading();
  }
}

customElements.define('mc-app', App);

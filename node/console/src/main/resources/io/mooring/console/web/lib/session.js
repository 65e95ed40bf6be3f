// The token is kept in sessionStorage, for this tab alone, and sent as a header. Without a cookie
// there is nothing that a browser would add to the requests of another site.
const TOKEN = 'mooring.token';

/**
 * @typedef {object} Member the member that serves the console
 * @property {string} id
 * @property {string} name
 * @property {string} cluster
 * @property {string} version
 * @property {boolean} learner
 * @property {boolean} hasLeader
 */

/** Who uses the console, and whether its member answers. Fires "change". */
class Session extends EventTarget {
  /** Whether the member has answered at all. */
  known = false;
  /** @type {unknown} the last refusal of a check of the session; shown for as long as that is not known */
  refusal;
  authEnabled = false;
  /** The name of the user; empty before a login, and while authentication is off. */
  user = '';
  /** Whether everything is allowed, as it also is while authentication is off. */
  root = false;
  /** The IP address from which the member receives this browser's requests. */
  address = '';
  /** A hash that changes when the user's permissions do. */
  permissions = '';
  /** @type {{rows: {from: string, to: string}[], total: number} | null} the first key ranges that the user's roles may write, in base64; an empty `to` has no end */
  writable = null;
  /** @type {Member | undefined} */
  member;
  /** @type {{name: string, console: string}[]} the other voting members, and the addresses of their consoles */
  others = [];
  /** Whether the user's token is no longer accepted. The page stays, with what was typed into it. */
  expired = false;
  /** When the member last answered, if it does not any more; in milliseconds since 1970. */
  lostSince = 0;

  get token() {
    return sessionStorage.getItem(TOKEN) ?? '';
  }

  set token(token) {
    sessionStorage.setItem(TOKEN, token);
  }

  /** @param {Partial<Omit<Session, keyof EventTarget | 'update'>>} fields */
  update(fields) {
    Object.assign(this, fields);
    this.dispatchEvent(new Event('change'));
  }
}

export const session = new Session();

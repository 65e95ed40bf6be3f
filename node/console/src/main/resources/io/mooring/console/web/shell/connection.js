import { ApiError, get, rpc } from '../lib/api.js';
import { drafts } from '../lib/drafts.js';
import { plural } from '../lib/format.js';
import { session } from '../lib/session.js';
import { ask } from '../ui/dialog.js';

const TIMEOUT_MS = 5000;

let answeredAt = Date.now();

/** Asks the member who the user is, and notes whether it answers. */
export async function checkSession() {
  const token = session.token;
  try {
    const answer = await get('session', {}, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    answeredAt = Date.now();
    if (token !== session.token) {
      return; // the answer is about the user before a login or logout
    }
    const awaitsLogin = session.expired && answer.authEnabled && !answer.user;
    session.update(awaitsLogin ? { lostSince: 0 } : { root: false, ...answer, known: true, expired: false, lostSince: 0 });
  } catch (error) {
    if (error instanceof ApiError && !error.offline) {
      // It answers, but cannot tell the user: the token has ended, or needs a leader to be checked.
      answeredAt = Date.now();
      session.update({ known: session.known || error.needsLogin, lostSince: 0, refusal: error });
    } else {
      session.update({ lostSince: answeredAt });
    }
  }
}

/**
 * @param {string} name
 * @param {string} password is sent once, and not kept
 */
export async function logIn(name, password) {
  session.token = (await rpc('auth/authenticate', { name, password })).token;
  await checkSession();
}

/** Forgets the token. etcd's API has no call that ends one. */
export async function logOut() {
  const names = [...drafts.values()].map(({ label }) => label).join(', ');
  const body = `Logging out discards your unsaved changes to ${plural(drafts.size, 'key')}: ${names}`;
  if (drafts.size > 0 && !(await ask({ title: 'Discard your changes?', body, action: 'Discard and log out', danger: true }))) {
    return;
  }
  drafts.clear();
  session.update({ token: '', user: '', root: false, member: undefined, others: [], expired: false });
}

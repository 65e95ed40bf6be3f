// Every action that changes the cluster goes through `write`.

import { ApiError, explain } from '../lib/api.js';
import { session } from '../lib/session.js';
import { ask } from './dialog.js';
import { notice } from './parts.js';
import { toast } from './toast.js';

/** @import { Question, Values } from './dialog.js' */

/** @typedef {{text: string, tone: 'ok' | 'warn' | 'bad'}} Message */

/**
 * @typedef {object} Write
 * @property {Question} [question] asked first
 * @property {(values: Values) => Promise<void>} [check] only reads, and throws to reject the write
 * @property {(values: Values) => Promise<string | Message | void>} send sends the one request that
 *   writes, and returns the message to show, if any
 */

/** @type {'idle' | 'preparing' | 'sending'} */
let state = 'idle';
let clickStartedWrite = false;

// The second click of a double-click would hit whatever the first one put under the pointer.
addEventListener(
  'click',
  (event) => {
    if (event.detail === 1) {
      clickStartedWrite = false;
    } else if (event.detail > 1 && clickStartedWrite) {
      event.preventDefault();
      event.stopPropagation();
    }
  },
  { capture: true },
);

/** A result that is neither a plain success nor an error. @param {string} text */
export const warning = (text) => /** @type {Message} */ ({ text, tone: 'warn' });

/**
 * Prepares, confirms and sends a write, and reports its outcome. Only one write runs at a time, and
 * none is retried. After a timeout or a lost response, the outcome is reported as unknown.
 *
 * @param {string} failed how to report a write that was certainly not applied, as in "Not deleted"
 * @param {() => Write | Promise<Write>} prepare only reads, and throws to reject the write
 * @param {(message: Message) => boolean} [showError] shows an error in place, if it still can
 * @returns {Promise<boolean>} whether `send` succeeded
 */
export async function write(failed, prepare, showError = () => false) {
  if (state !== 'idle') {
    if (state === 'sending') toast('Wait for the previous change to finish.', 'info');
    return false;
  }
  const [{ user }, { hash }] = [session, location];
  let succeeded = false;

  const report = (/** @type {Message} */ { text, tone }) => {
    if (session.user === user) toast(text, tone);
  };
  const reportError = (/** @type {Message} */ message) => showError(message) || report(message);

  /** @param {Write} action @param {Values} values @returns {Promise<Message | void>} an error */
  async function attempt({ check, send }, values) {
    state = 'sending';
    clickStartedWrite = true;
    let sent = false;
    try {
      await check?.(values);
      sent = true;
      const result = await send(values);
      succeeded = true;
      if (result) report(typeof result === 'string' ? { text: result, tone: 'ok' } : result);
    } catch (error) {
      return describe(failed, error, sent);
    } finally {
      state = 'preparing';
    }
  }

  state = 'preparing';
  clickStartedWrite = true;
  try {
    const action = await prepare();
    const { question } = action;
    if (!question) {
      const error = await attempt(action, {});
      if (error) reportError(error);
    } else if (location.hash === hash) {
      await ask(question, async (values) => {
        const error = await attempt(action, values);
        // A form stays open with its error, so that the input is not lost.
        if (error && question.fields && document.querySelector('dialog.question[open]')) {
          return notice(error.tone, error.text);
        }
        if (error) reportError(error);
        return null;
      });
    }
  } catch (error) {
    reportError(describe(failed, error, false));
  } finally {
    state = 'idle';
  }
  return succeeded;
}

/**
 * @param {string} failed
 * @param {unknown} error
 * @param {boolean} sent whether the write itself failed, and not a read before it
 * @returns {Message}
 */
function describe(failed, error, sent) {
  if (sent && error instanceof ApiError && error.outcomeUnknown) {
    const cause = error.offline ? 'No response arrived.' : explain(error);
    return warning(
      `Outcome unknown. ${cause} The change may have been applied, so check before you try again.`,
    );
  }
  if (sent && error instanceof ApiError && error.applied) {
    return warning(explain(error));
  }
  return { text: `${failed}. ${explain(error)}`, tone: 'bad' };
}

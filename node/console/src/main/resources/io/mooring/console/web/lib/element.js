import { LitElement } from 'lit';

/** The base of all components. They render into the page itself, whose style sheets they share. */
export class Element extends LitElement {
  #connection = new AbortController();

  /** Aborts when the element leaves the page; for its requests, streams and listeners. */
  get signal() {
    return this.#connection.signal;
  }

  createRenderRoot() {
    return this;
  }

  connectedCallback() {
    if (this.signal.aborted) {
      this.#connection = new AbortController();
    }
    super.connectedCallback();
  }

  disconnectedCallback() {
    super.disconnectedCallback();
    this.#connection.abort();
  }

  /**
   * Runs a task at once, and again a while after each run, as long as the element is on the page.
   * Waits while the tab is hidden. The task shows its own errors.
   *
   * @param {number} ms
   * @param {() => unknown} task
   */
  async poll(ms, task) {
    const signal = this.signal;
    while (!signal.aborted) {
      try {
        await task();
      } catch (error) {
        if (!signal.aborted) {
          reportError(error);
        }
      }
      await pause(ms, signal);
    }
  }
}

/** A page of the console. It is made anew when the user changes. */
export class Page extends Element {
  /** @type {import('lit').PropertyDeclarations} */
  static properties = { params: { attribute: false } };

  constructor() {
    super();
    /** The query of the link to this page. */
    this.params = new URLSearchParams();
  }
}

/**
 * Waits for a time, and then until the tab is visible. Ends early when the signal aborts.
 *
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
export function pause(ms, signal) {
  return new Promise((resolve) => {
    let due = false;
    const check = () => {
      if (signal.aborted || (due && !document.hidden)) {
        clearTimeout(timer);
        document.removeEventListener('visibilitychange', check);
        signal.removeEventListener('abort', check);
        resolve();
      }
    };
    const timer = setTimeout(() => {
      due = true;
      check();
    }, ms);
    document.addEventListener('visibilitychange', check);
    signal.addEventListener('abort', check);
    check();
  });
}

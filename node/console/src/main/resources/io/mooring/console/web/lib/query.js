import { ApiError } from './api.js';
import { pause } from './element.js';

const RETRY_MS = 2000;

/**
 * Data that an element reads from the member, and whether the latest read failed. A failed read is
 * retried until another one replaces it. Render it with `show` from ui/stale.js.
 *
 * @template T
 */
export class Query {
  /** @type {T | undefined} undefined until a read succeeds */
  value;
  /** @type {unknown} the error of the latest read, or null */
  error = null;
  /** When a read last succeeded, in milliseconds since 1970. */
  readAt = 0;
  busy = false;

  #host;
  #running = new AbortController();
  /** Whether `value` answers a different question than the running read. */
  #superseded = false;
  /** @type {((signal: AbortSignal) => Promise<T>) | null} */
  #queued = null;

  /** @param {import('./element.js').Element} host rendered again after each read */
  constructor(host) {
    this.#host = host;
  }

  /**
   * Reads different data, such as another revision, and aborts the running read. The old value
   * stays until the read ends, to avoid flicker.
   *
   * @param {(signal: AbortSignal) => Promise<T>} read
   */
  load(read) {
    this.#superseded = true;
    this.#queued = null;
    return this.#run(read);
  }

  /**
   * Reads the same data again, after the running read if there is one.
   *
   * @param {(signal: AbortSignal) => Promise<T>} read
   */
  async refresh(read) {
    if (this.busy) this.#queued = read;
    else await this.#run(read);
  }

  /** Publishes a value, which may be a partial result of the running read. @param {T} value */
  set(value) {
    Object.assign(this, { value, error: null, readAt: Date.now() });
    this.#superseded = false;
    this.#host.requestUpdate();
  }

  /** @param {(signal: AbortSignal) => Promise<T>} read */
  async #run(read) {
    this.#running.abort();
    const mine = (this.#running = new AbortController());
    const signal = AbortSignal.any([this.#host.signal, mine.signal]);
    this.busy = true;
    try {
      const value = await read(signal);
      signal.throwIfAborted();
      this.set(value);
    } catch (error) {
      if (signal.aborted) return;
      this.error = error;
      if (this.#superseded || (error instanceof ApiError && error.denied)) this.value = undefined;
      this.#host.requestUpdate();
      this.#retry(read, signal);
    } finally {
      if (this.#running === mine) this.busy = false;
    }
    const queued = this.#queued;
    this.#queued = null;
    if (queued) this.#run(queued);
  }

  /** @param {(signal: AbortSignal) => Promise<T>} read @param {AbortSignal} signal */
  async #retry(read, signal) {
    await pause(RETRY_MS, signal);
    if (!signal.aborted) this.#run(read);
  }
}

import { ApiError, send } from './api.js';
import { pause } from './element.js';

const RETRY_MS = 1000;

/**
 * Follows a stream with one JSON object on each line, and opens it again whenever it ends.
 *
 * Browsers open six connections to a host, for all their tabs together, and a stream holds one. So
 * a page has one stream at most, and a hidden tab has none.
 *
 * @param {string} path from the root of the member
 * @param {object} options
 * @param {import('./router.js').Params} [options.params]
 * @param {AbortSignal} options.signal ends the stream for good
 * @param {(line: any) => void} options.onLine
 * @param {() => void} [options.onOpen] each time; changes since the last line may be missing
 * @param {(error: ApiError) => void} [options.onError]
 */
export async function lines(path, { params, signal, onLine, onOpen, onError }) {
  while (!signal.aborted) {
    const attempt = new AbortController();
    const ended = AbortSignal.any([signal, attempt.signal]);
    document.addEventListener('visibilitychange', () => document.hidden && attempt.abort(), { signal: ended });
    try {
      const response = await send('GET', path, { params, signal: ended });
      onOpen?.();
      await readLines(response, onLine);
    } catch (error) {
      if (error instanceof ApiError) {
        onError?.(error);
      } else if (!ended.aborted) {
        reportError(error);
      }
    }
    attempt.abort();
    await pause(RETRY_MS, signal);
  }
}

/**
 * Reads until the stream ends or breaks; opening it again then tells why.
 *
 * @param {Response} response
 * @param {(line: any) => void} onLine
 */
export async function readLines(response, onLine) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const chunk = await reader?.read().catch(() => undefined);
    if (!chunk || chunk.done) {
      return;
    }
    const complete = chunk.value.split('\n');
    complete[0] = rest + complete[0];
    rest = complete.pop() ?? '';
    complete.filter((line) => line.trim()).forEach((line) => onLine(JSON.parse(line)));
  }
}

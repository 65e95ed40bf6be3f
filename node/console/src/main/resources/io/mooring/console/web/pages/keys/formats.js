// Values as text, JSON and hex. Whatever is turned into text for editing turns back into the same
// bytes.

import { text as decode, utf8 } from '../../lib/bytes.js';

/** @typedef {'text' | 'json' | 'hex'} Format */

/** @type {[Format, string][]} */
export const FORMATS = [
  ['text', 'Text'],
  ['json', 'JSON'],
  ['hex', 'Hex'],
];

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Deeper JSON is indented no further: its text would grow with the square of its depth. */
const MAX_INDENT = 24;

/** A text area takes seconds to lay out a million words. */
const MAX_SPACED_BYTES = 65_536;

/** Returns why a text is not JSON, or the empty string. @param {string} text */
export function jsonProblem(text) {
  try {
    JSON.parse(text);
    return '';
  } catch (error) {
    return /** @type {Error} */ (error).message;
  }
}

/** The format that shows a value best. @param {Uint8Array} bytes @returns {Format} */
export function formatOf(bytes) {
  const text = decode(bytes);
  if (text === null || /[^\P{Cc}\t\n\r]/u.test(text)) return 'hex';
  return /^\s*[{[]/.test(text) && !jsonProblem(text) ? 'json' : 'text';
}

/**
 * Indents valid JSON. Only white space changes: numbers, escapes and repeated names stay as they
 * are written, which JSON.stringify would not keep.
 * @param {string} json
 * @returns {{text: string, kind: string}[]} the kind is name, string, literal or empty
 */
export function indented(json) {
  const tokens = split(json);
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`;
  return tokens.map((token, i) => {
    if (token === '{' || token === '[') {
      depth++;
      return { text: token + (/^[}\]]/.test(tokens[i + 1]) ? '' : newLine()), kind: '' };
    }
    if (token === '}' || token === ']') {
      depth--;
      return { text: (/^[{[]/.test(tokens[i - 1]) ? '' : newLine()) + token, kind: '' };
    }
    if (token === ',') return { text: `,${newLine()}`, kind: '' };
    if (token === ':') return { text: ': ', kind: '' };
    if (token[0] === '"') return { text: token, kind: tokens[i + 1] === ':' ? 'name' : 'string' };
    return { text: token, kind: 'literal' };
  });
}

/** @param {string} json */
export const indent = (json) =>
  indented(json)
    .map((token) => token.text)
    .join('');

/** Splits valid JSON into its tokens. @param {string} json */
function split(json) {
  const tokens = [];
  const next = /["{}[\],:]|[^\s"{}[\],:]+/g;
  for (let found; (found = next.exec(json)); ) {
    if (found[0] === '"') {
      let end = next.lastIndex;
      while (json[end] !== '"') end += json[end] === '\\' ? 2 : 1;
      next.lastIndex = end + 1;
    }
    tokens.push(json.slice(found.index, next.lastIndex));
  }
  return tokens;
}

/** @param {Uint8Array} bytes @param {boolean} [dense] 40 bytes to a line without spaces, not 16 with */
export function hexLines(bytes, dense = false) {
  const width = dense ? 40 : 16;
  const lines = [];
  for (let at = 0; at < bytes.length; at += width) {
    lines.push(Array.from(bytes.subarray(at, at + width), (byte) => HEX[byte]).join(dense ? '' : ' '));
  }
  return lines;
}

/**
 * A value in a text area, which turns every line end into LF.
 * @typedef {{format: Format, text: string, crlf: boolean}} Editable
 */

/**
 * Returns a value for editing, or throws an error that says why the format would lose something.
 * @param {Uint8Array} bytes
 * @param {Format} format
 * @returns {Editable}
 */
export function editable(bytes, format) {
  if (format === 'hex') return { format, text: hexLines(bytes, bytes.length > MAX_SPACED_BYTES).join('\n'), crlf: false };
  const text = decode(bytes);
  if (text === null) throw new Error('This value is not valid UTF-8, so it can only be edited as hex.');
  const crlf = text.includes('\r');
  if (crlf && /\r(?!\n)|(?<!\r)\n/.test(text)) {
    throw new Error('This value has mixed line endings, so it can only be edited as hex.');
  }
  return { format, text: crlf ? text.replaceAll('\r\n', '\n') : text, crlf };
}

/** The inverse of `editable`; throws an error that says what is wrong. @param {Editable} edited */
export function bytesOfEdited({ format, text, crlf }) {
  if (format !== 'hex') {
    if (/\p{Cs}/u.test(text)) throw new Error('The text contains an unpaired surrogate, which cannot be encoded as UTF-8.');
    return utf8(crlf ? text.replaceAll('\n', '\r\n') : text);
  }
  const wrong = /[^\s\da-f]/i.exec(text);
  if (wrong) {
    const line = text.slice(0, wrong.index).split('\n').length;
    throw new Error(`Invalid hex digit “${wrong[0]}” on line ${line}.`);
  }
  const digits = text.replace(/\s+/g, '');
  if (digits.length % 2) throw new Error('Odd number of hex digits. Each byte needs two.');
  return Uint8Array.from({ length: digits.length / 2 }, (_, i) => parseInt(digits.slice(2 * i, 2 * i + 2), 16));
}

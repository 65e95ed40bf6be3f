// Keys and values are bytes, and ids have 64 bits. Neither fits a string or a number as it is.

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Characters that show nothing, or that change how their neighbours look. */
const INVISIBLE = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

/** @param {string | undefined} base64 the gateway leaves out empty fields */
export function fromBase64(base64) {
  const binary = atob(base64 ?? '');
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) {
    bytes[i] = binary.charCodeAt(i);
  }
  return bytes;
}

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  let binary = '';
  for (let i = 0; i < bytes.length; i += 8192) {
    binary += String.fromCharCode(...bytes.subarray(i, i + 8192));
  }
  return btoa(binary);
}

/** @param {string} string */
export function utf8(string) {
  return encoder.encode(string);
}

/**
 * Returns the text of bytes, or null if they are not UTF-8.
 *
 * @param {Uint8Array} bytes
 */
export function text(bytes) {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

/** @param {number} byte */
function hex(byte) {
  return byte.toString(16).padStart(2, '0');
}

/**
 * Returns a text from which unescape gets the same bytes back. What is not a visible character or
 * a space becomes \xNN, and a backslash is doubled.
 *
 * @param {Uint8Array} bytes
 */
export function escape(bytes) {
  let result = '';
  for (let i = 0; i < bytes.length; ) {
    const first = bytes[i];
    const length = first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    const character = first < 0x80 ? String.fromCharCode(first) : text(bytes.subarray(i, i + length));
    if (character === null || (character !== ' ' && INVISIBLE.test(character))) {
      result += `\\x${hex(first)}`;
      i++;
    } else {
      result += character === '\\' ? '\\\\' : character;
      i += length;
    }
  }
  return result;
}

/** Splits a text so that its escapes have the odd indexes. */
export const ESCAPES = /(\\\\|\\x[0-9a-fA-F]{2})/;

/**
 * Reverses escape. A backslash that begins no escape stands for itself.
 *
 * @param {string} string
 */
export function unescape(string) {
  const bytes = string
    .split(ESCAPES)
    .flatMap((part, i) => (i % 2 === 0 ? [...utf8(part)] : part === '\\\\' ? 0x5c : parseInt(part.slice(2), 16)));
  return Uint8Array.from(bytes);
}

/**
 * Returns the end of the range of all keys with a prefix; a zero byte if it has no end.
 *
 * @param {Uint8Array} prefix
 */
export function prefixEnd(prefix) {
  const last = prefix.findLastIndex((byte) => byte !== 0xff);
  return last < 0 ? Uint8Array.of(0) : prefix.slice(0, last + 1).fill(prefix[last] + 1, last);
}

/**
 * Returns lines of 16 bytes: their offset, in hex, and as ASCII.
 *
 * @param {Uint8Array} bytes
 */
export function hexDump(bytes) {
  const rows = [];
  for (let offset = 0; offset < bytes.length; offset += 16) {
    const row = [...bytes.subarray(offset, offset + 16)];
    const ascii = String.fromCharCode(...row.map((byte) => (byte >= 0x20 && byte < 0x7f ? byte : 0x2e)));
    rows.push(`${offset.toString(16).padStart(8, '0')}  ${row.map(hex).join(' ').padEnd(47)}  ${ascii}`);
  }
  return rows.join('\n');
}

/**
 * @param {Uint8Array} a
 * @param {Uint8Array} b
 */
export function equal(a, b) {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

/**
 * Returns the id of a lease or a member in hex, as the commands show it.
 *
 * @param {string} decimal signed or unsigned
 */
export function hexId(decimal) {
  return BigInt.asUintN(64, BigInt(decimal)).toString(16);
}

/**
 * Returns the id of a lease as the gateway takes it, which is signed. Throws if it is not hex.
 *
 * @param {string} id
 */
export function decimalId(id) {
  const magnitude = BigInt(`0x${id.replace(/^-/, '')}`); // Go clients print IDs with a sign
  return BigInt.asIntN(64, id.startsWith('-') ? -magnitude : magnitude).toString();
}

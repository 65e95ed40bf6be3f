import { post } from '../../lib/api.js';
import { text as decode } from '../../lib/bytes.js';

/** The keys that the starter for Spring reads as documents. */
const DOCUMENT = /^(?:\/namespaces\/[^/]+)?\/config\/[^/]+\/.*\.(yml|yaml|properties)$/s;

/**
 * Throws an error that names the fault, if a key is a document of configuration that does not parse.
 *
 * @param {string} key
 * @param {Uint8Array} value
 */
export async function checkDocument(key, value) {
  const extension = DOCUMENT.exec(key)?.[1];
  if (!extension) {
    return;
  }
  const format = extension === 'properties' ? 'properties' : 'yaml';
  const text = decode(value);
  const { problem } = text === null ? { problem: 'not valid UTF-8' } : await post('documents/check', { format, text });
  if (problem) {
    throw new Error(`Invalid ${format === 'yaml' ? 'YAML' : 'properties file'}: ${problem}`);
  }
}

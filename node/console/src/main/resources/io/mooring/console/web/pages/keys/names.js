// A key is held as a string with one character for each byte, as atob returns it. Such strings
// compare, sort and split as keys do, whatever their bytes are.

import { html } from 'lit';
import { escape, fromBase64, toBase64, unescape } from '../../lib/bytes.js';
import { root } from '../../lib/catalogue.js';
import { href } from '../../lib/router.js';
import { bytesView } from '../../ui/parts.js';

/** @param {string} key */
export const bytesOf = (key) => fromBase64(btoa(key));

/** The form of a key in links and fields. @param {string} key */
export const typed = (key) => escape(bytesOf(key));

/** The inverse of `typed`. @param {string} text */
export const fromTyped = (text) => atob(toBase64(unescape(text)));

/** Shows a key, or a part of one. @param {string} key @param {number} [max] */
export const keyView = (key, max) => bytesView(bytesOf(key), max);

/** The folder of the selected namespace. It is empty for the default one, which shows the whole store. */
export const rootFolder = () => root() && fromTyped(`${root()}/`);

/**
 * The stored name of a key or prefix from a link or a field. It is always in the selected namespace:
 * a name without the namespace's prefix gets it, as with `mooring get -n`.
 * @param {string} text
 */
export function resolve(text) {
  const [name, top] = [fromTyped(text), rootFolder()];
  return name.startsWith(top) ? name : top + name.replace(/^\//, '');
}

/** The parameter that makes a link leave the selected namespace, if a stored key is outside it. @param {string} key */
export const namespaceFor = (key) => /** @type {Record<string, string>} */ (key.startsWith(rootFolder()) ? {} : { namespace: 'default' });

/** The folders that lead to a key or prefix, from the namespace's folder on. @param {string} key */
export function foldersOf(key) {
  const folders = [rootFolder()];
  for (let at = key.indexOf('/', folders[0].length); at >= 0; at = key.indexOf('/', at + 1)) {
    folders.push(key.slice(0, at + 1));
  }
  return folders;
}

/** The folder that a key is in. @param {string} key */
export const folderOf = (key) => key.slice(0, key.lastIndexOf('/') + 1);

/**
 * The parameters of the page for a key or a prefix.
 * @param {'key' | 'prefix'} kind
 * @param {string} key as it is stored, or empty for all keys of the namespace
 * @param {string} [revision] empty for the present
 * @returns {Record<string, string>}
 */
export const placeOf = (kind, key, revision = '') => ({
  ...(key ? { ...namespaceFor(key), [kind]: typed(key) } : {}),
  ...(revision ? { rev: revision } : {}),
});

/**
 * A link to a key.
 * @param {string} key
 * @param {{revision?: string, below?: string}} [options] `below` is a prefix to leave out
 */
export function keyLink(key, { revision = '', below = '' } = {}) {
  const shown = key.slice(below.length) || key;
  return html`<a class="key-link" href=${href('keys', placeOf('key', key, revision))}>${keyView(shown, 120)}</a>`;
}

/**
 * The path to a key or prefix; each folder is a link.
 * @param {string} key
 * @param {string} revision
 */
export function breadcrumbs(key, revision) {
  const all = [...new Set(['', ...foldersOf(key)])].filter((folder) => folder !== key);
  const rest = key.slice(all.at(-1)?.length ?? 0);
  const first = Math.max(1, all.length - 8);
  return html`${first > 1 ? '…' : ''}${all.slice(first).map(
    (folder, i) =>
      html`<a href=${href('keys', placeOf('prefix', folder, revision))}>${keyView(folder.slice(all[first + i - 1].length), 60)}</a>`,
  )}<strong>${keyView(rest, 200)}</strong>`;
}

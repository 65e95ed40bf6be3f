// The parts from which all pages are made; css/parts.css has their look. Whatever they are given
// as a string is shown as text.

import { html, nothing } from 'lit';
import { live } from 'lit/directives/live.js';
import { repeat } from 'lit/directives/repeat.js';
import { ApiError, explain } from '../lib/api.js';
import { ESCAPES, escape } from '../lib/bytes.js';
import { session } from '../lib/session.js';
import { icon } from './icons.js';
import { toast } from './toast.js';

/** @typedef {'ok' | 'warn' | 'bad' | 'info' | 'accent' | 'plain'} Tone */

/**
 * @param {unknown} title
 * @param {unknown} [subtitle]
 * @param {unknown} [actions]
 */
export function pageHeader(title, subtitle, actions) {
  return html`<header class="page-header">
    <div><h1>${title}</h1>${subtitle ? html`<p>${subtitle}</p>` : nothing}</div>
    ${actions ? html`<div class="row">${actions}</div>` : nothing}
  </header>`;
}

/**
 * @param {{title: unknown, hint?: unknown, actions?: unknown, flush?: boolean}} head flush: the
 *   body reaches the edges, as a table does
 * @param {unknown} body
 */
export function card({ title, hint, actions, flush }, body) {
  return html`<section class="card">
    <header>
      <h2>${title}</h2>
      ${hint ? html`<span class="hint">${hint}</span>` : nothing}
      ${actions ? html`<div class="row">${actions}</div>` : nothing}
    </header>
    <div class="body ${flush ? 'flush' : ''}">${body}</div>
  </section>`;
}

/**
 * @param {unknown} text
 * @param {Tone} [tone]
 */
export function badge(text, tone = 'plain') {
  return html`<span class="badge tone-${tone}">${text}</span>`;
}

/**
 * A large figure, for an element of the class "stats".
 *
 * @param {string} label
 * @param {unknown} value
 * @param {unknown} [hint]
 */
export function stat(label, value, hint) {
  return html`<div class="stat">
    <div class="label">${label}</div>
    <div class="value">${value}</div>
    ${hint ? html`<div class="hint">${hint}</div>` : nothing}
  </div>`;
}

/** @param {unknown[][]} pairs of a label and a value */
export function facts(pairs) {
  return html`<dl class="facts">${pairs.map(([label, value]) => html`<dt>${label}</dt><dd>${value}</dd>`)}</dl>`;
}

/**
 * @param {number} fraction from 0 to 1
 * @param {string} label for screen readers
 * @param {Tone} [tone]
 */
export function meter(fraction, label, tone = 'accent') {
  const percent = 100 * Math.min(1, Math.max(0, fraction || 0));
  return html`<span class="meter tone-${tone}" role="meter" aria-label=${label} aria-valuenow=${Math.round(percent)}>
    <span .style=${`width: ${percent}%`}></span>
  </span>`;
}

/**
 * @param {Tone} tone
 * @param {unknown} title
 * @param {unknown} [body]
 */
export function notice(tone, title, body) {
  return html`<div class="notice tone-${tone}">
    ${icon(tone === 'ok' ? 'check' : tone === 'warn' || tone === 'bad' ? 'warning' : 'info')}
    <div><strong>${title}</strong>${body}</div>
  </div>`;
}

/**
 * Stands in for content of which there is none.
 *
 * @param {import('./icons.js').IconName} name
 * @param {unknown} title
 * @param {unknown} [body] how to get some
 */
export function empty(name, title, body) {
  return html`<div class="empty">${icon(name)}<strong>${title}</strong>${body ? html`<div>${body}</div>` : nothing}</div>`;
}

/** Stands in for content that has not arrived yet. */
export function loading() {
  return html`<div class="loading" role="status"><span class="sr-only">Loading</span><i></i><i></i><i></i></div>`;
}

/**
 * Stands in for content that could not be read.
 *
 * @param {unknown} error
 */
export function failure(error) {
  if (error instanceof ApiError && error.denied) {
    return empty('lock', 'Permission denied', `User ${session.user} does not have permission to view this.`);
  }
  if (error instanceof ApiError && error.offline) {
    return empty('refresh', 'Waiting for the member', explain(error));
  }
  return empty('warning', 'Failed to load data', explain(error));
}

/**
 * @template T
 * @typedef {object} Column
 * @property {unknown} title
 * @property {(row: T) => unknown} cell
 * @property {boolean} [numeric] aligned to the right
 * @property {boolean} [wide] takes the remaining width, and wraps
 * @property {boolean} [optional] left out on a phone
 */

/**
 * @template T
 * @param {object} table
 * @param {string} table.label for screen readers
 * @param {Column<T>[]} table.columns
 * @param {readonly T[]} table.rows
 * @param {(row: T) => unknown} table.key tells rows apart, so that they keep the focus
 * @param {unknown} [table.selected] the key of a row to mark, or a test for such rows
 */
export function table({ label, columns, rows, key, selected }) {
  const classes = columns.map((column) =>
    [column.numeric && 'num', column.wide && 'wide', column.optional && 'optional'].filter(Boolean).join(' '),
  );
  const marked = (/** @type {T} */ row) => (typeof selected === 'function' ? selected(row) : key(row) === selected);
  return html`<div class="table" role="group" aria-label=${label} tabindex="0">
    <table>
      <thead>
        <tr>${columns.map((column, i) => html`<th scope="col" class=${classes[i]}>${column.title}</th>`)}</tr>
      </thead>
      <tbody>
        ${repeat(
          rows,
          key,
          (row) =>
            html`<tr class=${marked(row) ? 'selected' : ''}>
              ${columns.map((column, i) => html`<td class=${classes[i]}>${column.cell(row)}</td>`)}
            </tr>`,
        )}
      </tbody>
    </table>
  </div>`;
}

/**
 * A choice among a few.
 *
 * @template {string} V
 * @param {string} label for screen readers
 * @param {readonly (readonly [V, unknown])[]} choices values and their texts
 * @param {V} current
 * @param {(value: V) => void} onChange
 */
export function segmented(label, choices, current, onChange) {
  return html`<div class="segmented" role="group" aria-label=${label}>
    ${choices.map(
      ([value, text]) =>
        html`<button type="button" aria-pressed=${value === current} @click=${() => onChange(value)}>${text}</button>`,
    )}
  </div>`;
}

/**
 * @param {string} label
 * @param {string} value
 * @param {(value: string) => void} onInput
 */
export function searchBox(label, value, onInput) {
  return html`<span class="search">
    ${icon('search')}
    <input
      type="search"
      aria-label=${label}
      placeholder=${label}
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
      .value=${live(value)}
      @input=${(/** @type {{target: HTMLInputElement}} */ event) => onInput(event.target.value)}
    />
  </span>`;
}

/**
 * Bytes within a line, such as a key. What is not visible text is shown as \xNN, in another colour.
 *
 * @param {Uint8Array} bytes
 * @param {number} [max] longer ones lose their middle, since similar keys often differ at the end
 */
export function bytesView(bytes, max = 256) {
  const text =
    bytes.length > max
      ? `${escape(bytes.subarray(0, max / 2))}…${escape(bytes.subarray(-max / 2))}`
      : escape(bytes);
  const parts = text
    .split(ESCAPES)
    .map((part, i) => (i % 2 === 0 ? part : html`<span class="escape">${part}</span>`));
  return html`<span class="bytes">${parts}</span>`;
}

/**
 * @param {string} text what is copied
 * @param {string} label such as "Copy the key"
 */
export function copyButton(text, label) {
  return html`<button type="button" class="quiet small" aria-label=${label} title=${label} @click=${() => copy(text)}>
    ${icon('copy')}
  </button>`;
}

/** @param {string} text */
function copy(text) {
  // navigator.clipboard exists only with TLS and on localhost.
  const fill = (/** @type {ClipboardEvent} */ event) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const copied = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  toast(copied ? 'Copied' : 'The browser blocked access to the clipboard.', copied ? 'ok' : 'bad');
}

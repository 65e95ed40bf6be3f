import { html, nothing } from 'lit';
import { escape, fromBase64, hexDump, text as decode } from '../../lib/bytes.js';
import { Element } from '../../lib/element.js';
import { size } from '../../lib/format.js';
import { segmented } from '../../ui/parts.js';
import { FORMATS, formatOf, indented, jsonProblem } from './formats.js';

/** Characters that are shown before the user asks for all, and up to which JSON is coloured. */
const FIRST_CHARACTERS = 40_000;
const FIRST_BYTES = 4096;

/** The beginning of a value, on one line. @param {import('./store.js').Preview} row */
export function preview({ preview: start = '', size: length = 0 }) {
  if (length === 0) return html`<span class="muted">empty</span>`;
  const bytes = fromBase64(start);
  const cut = bytes.length < length;
  let text = decode(bytes);
  for (let less = 1; text === null && cut && less < 4; less++) text = decode(bytes.subarray(0, -less));
  const shown = text === null ? escape(bytes) : text.replace(/\s+/g, ' ').replace(/[\p{Cc}\p{Cf}]/gu, '·');
  return html`<bdi class="value-preview mono">${shown}${cut ? '…' : ''}</bdi>`;
}

/** Shows a value in the format that the user chooses. */
class Value extends Element {
  static properties = { bytes: { attribute: false }, chosen: { state: true }, whole: { state: true } };

  /** @type {import('./formats.js').Format} */
  #detected = 'text';

  constructor() {
    super();
    /** @type {Uint8Array} */
    this.bytes = new Uint8Array();
    /** @type {import('./formats.js').Format | null} */
    this.chosen = null;
    this.whole = false;
  }

  get format() {
    return this.chosen ?? this.#detected;
  }

  /** @param {import('lit').PropertyValues} changed */
  willUpdate(changed) {
    if (changed.has('bytes')) this.#detected = formatOf(this.bytes);
  }

  render() {
    const { content, cut, note } = this.#content();
    return html`
      <div class="spread value-bar">
        ${segmented('Format', FORMATS, this.format, (format) => {
          this.chosen = /** @type {import('./formats.js').Format} */ (format);
          this.whole = false;
        })}
        <span class="muted">${note}</span>
      </div>
      ${this.bytes.length === 0
        ? html`<p class="value-empty muted">The value is empty.</p>`
        : html`<pre class="code value ${this.format}" tabindex="0" role="region" aria-label="Value">${content}</pre>`}
      ${cut
        ? html`<button class="small" @click=${() => (this.whole = true)}>Show all ${size(this.bytes.length)}</button>`
        : nothing}
    `;
  }

  /** @returns {{content: unknown, cut: boolean, note: string}} */
  #content() {
    if (this.format === 'hex') {
      const shown = this.whole ? this.bytes : this.bytes.subarray(0, FIRST_BYTES);
      return { content: hexDump(shown), cut: shown.length < this.bytes.length, note: '' };
    }
    const text = decode(this.bytes);
    if (text === null) return this.#plain(escape(this.bytes), 'Not valid UTF-8: invalid bytes are shown as \\xNN');
    if (this.format === 'text') return this.#plain(text, text.includes('\r\n') ? 'Line endings: CRLF' : '');
    if (jsonProblem(text)) return this.#plain(text, 'Not valid JSON');
    const tokens = indented(text);
    const note = 'Formatted for display';
    if (text.length > FIRST_CHARACTERS) return this.#plain(tokens.map((token) => token.text).join(''), note);
    const content = tokens.map((token) =>
      token.kind ? html`<span class="json-${token.kind}">${token.text}</span>` : token.text,
    );
    return { content, cut: false, note };
  }

  /** @param {string} text @param {string} note */
  #plain(text, note) {
    const cut = !this.whole && text.length > FIRST_CHARACTERS;
    return { content: cut ? text.slice(0, FIRST_CHARACTERS) : text, cut, note };
  }
}

customElements.define('mc-value', Value);

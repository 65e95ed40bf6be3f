import { html } from 'lit';
import { equal, text as decode } from '../../lib/bytes.js';
import { plural } from '../../lib/format.js';
import { formatOf, hexLines, indent } from './formats.js';

/** With more added and removed lines than this, two values are not aligned. */
const MAX_EDITS = 2000;
const CONTEXT_LINES = 3;
const CONTEXT_CHARACTERS = 200;

/** @typedef {{sign: ' ' | '-' | '+', text: string, number: number, other?: string}} Line */

/** The lengths of the common beginning and the common end. @param {ArrayLike<string>} a @param {ArrayLike<string>} b */
function commonEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let head = 0;
  while (head < most && a[head] === b[head]) head++;
  let tail = 0;
  while (tail < most - head && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  return [head, tail];
}

/**
 * Finds the shortest edit script with Myers' algorithm; null if it exceeds MAX_EDITS.
 * @param {string[]} a
 * @param {string[]} b
 */
function compare(a, b) {
  // reach[d][k + d] is the furthest index in a on the diagonal k = i - j after d edits.
  /** @type {Int32Array[]} */
  const reach = [];
  /** @type {(d: number, k: number) => number} */
  const at = (d, k) => reach[d]?.[k + d] ?? 0;
  /** @type {(d: number, k: number) => boolean} */
  const adds = (d, k) => k === -d || (k !== d && at(d - 1, k - 1) < at(d - 1, k + 1));
  /** @type {(d: number, k: number) => number} */
  const start = (d, k) => (adds(d, k) ? at(d - 1, k + 1) : at(d - 1, k - 1) + 1);
  const last = a.length - b.length;
  for (let d = 0; d === 0 || at(d - 1, last) < a.length || Math.abs(last) >= d; d++) {
    if (d > MAX_EDITS) return null;
    reach.push(new Int32Array(2 * d + 1).fill(-1));
    for (let k = -d; k <= d; k += 2) {
      let i = start(d, k);
      while (i < a.length && a[i] === b[i - k]) i++;
      reach[d][k + d] = i;
    }
  }
  /** @type {Line[]} */
  const lines = [];
  for (let d = reach.length - 1, k = last; d >= 0; k += adds(d, k) ? 1 : -1, d--) {
    const from = start(d, k);
    for (let i = at(d, k); i > from; i--) lines.push({ sign: ' ', text: a[i - 1], number: i - k });
    if (d === 0) break;
    if (adds(d, k)) lines.push({ sign: '+', text: b[from - k - 1], number: from - k });
    else lines.push({ sign: '-', text: a[from - 1], number: from });
  }
  return lines.reverse();
}

/**
 * Treats everything between the common ends as replaced. Each side is a single row, so the page stays
 * small however many lines there are.
 * @param {string[]} a
 * @param {string[]} b
 * @returns {Line[]}
 */
function replaced(a, b) {
  const [head, tail] = commonEnds(a, b);
  /** @type {(from: number, to: number) => Line[]} */
  const common = (from, to) => b.slice(from, to).map((text, i) => ({ sign: ' ', text, number: from + i + 1 }));
  /** @type {(sign: '-' | '+', all: string[]) => Line[]} */
  const block = (sign, all) =>
    all.length > head + tail ? [{ sign, text: all.slice(head, all.length - tail).join('\n'), number: head + 1 }] : [];
  return [...common(0, head), ...block('-', a), ...block('+', b), ...common(b.length - tail, b.length)];
}

/** Pairs each replaced line with its replacement. @param {Line[]} lines */
function pair(lines) {
  for (let at = 0; at < lines.length; ) {
    let added = at;
    while (lines[added]?.sign === '-') added++;
    let end = added;
    while (lines[end]?.sign === '+') end++;
    for (let i = 0; at + i < added && added + i < end; i++) {
      lines[at + i].other = lines[added + i].text;
      lines[added + i].other = lines[at + i].text;
    }
    at = Math.max(end, at + 1);
  }
}

/** The lines of two values, in the most readable form that shows their difference. @param {Uint8Array[]} values */
function linesOf(values) {
  const formats = values.filter((value) => value.length > 0).map(formatOf);
  if (formats.includes('hex')) return values.map((value) => hexLines(value));
  const texts = values.map((value) => decode(value) ?? '');
  const pretty = formats.includes('text') ? texts : texts.map(indent);
  return (pretty[0] === pretty[1] ? texts : pretty).map((text) =>
    text === '' ? [] : text.replaceAll('\r', '\\r').split('\n'),
  );
}

/** @param {string} context */
const clip = (context) => (context.length > CONTEXT_CHARACTERS ? `${context.slice(0, CONTEXT_CHARACTERS)}…` : context);

/** Shortens only text that is the same in both values. @param {Line} line */
function lineText({ sign, text, other }) {
  if (other === undefined) return sign === ' ' ? clip(text) : text;
  const [head, tail] = commonEnds(text, other);
  const from = Math.max(0, head - CONTEXT_CHARACTERS);
  const changed = text.slice(head, text.length - tail);
  const after = clip(text.slice(text.length - tail));
  return html`${from ? '…' : ''}${text.slice(from, head)}<mark>${changed}</mark>${after}`;
}

/**
 * Shows how a value has changed. Only unchanged text is ever omitted.
 * @param {Uint8Array} before
 * @param {Uint8Array} after
 */
export function diff(before, after) {
  if (equal(before, after)) return html`<p class="value-empty muted">The values are identical.</p>`;
  const [a, b] = linesOf([before, after]);
  const aligned = compare(a, b);
  if (aligned) pair(aligned);
  const lines = aligned ?? replaced(a, b);
  const rows = aligned ? [] : [html`<div class="diff-fold">Too many changes to align. The old text is followed by the new text.</div>`];
  for (let at = 0, folded = 0; at <= lines.length; at++) {
    const line = lines[at];
    const near = lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1);
    if (line && near.every((other) => other.sign === ' ')) {
      folded++;
      continue;
    }
    if (folded) rows.push(html`<div class="diff-fold">${plural(folded, 'unchanged line')}</div>`);
    folded = 0;
    if (line) {
      const kind = { ' ': '', '-': 'removed', '+': 'added' }[line.sign];
      rows.push(
        html`<div class="diff-line ${kind}"><span class="diff-number" aria-hidden="true">${line.number}</span><span>${line.sign}</span><span class="diff-text">${lineText(line)}</span></div>`,
      );
    }
  }
  return html`<div class="diff mono" tabindex="0" role="region" aria-label="Differences">${rows}</div>`;
}

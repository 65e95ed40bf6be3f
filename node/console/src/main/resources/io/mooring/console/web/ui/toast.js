import { html, render } from 'lit';
import { icon } from './icons.js';

const SHOWN_MS = 5000;
const MAX_TOASTS = 4;

/**
 * Tells how an action has ended. An error or a warning stays until it is dismissed.
 *
 * @param {unknown} text
 * @param {import('./parts.js').Tone} [tone]
 */
export function toast(text, tone = 'ok') {
  const element = document.createElement('div');
  element.className = `toast tone-${tone}`;
  render(
    html`${icon(tone === 'ok' ? 'check' : tone === 'bad' || tone === 'warn' ? 'warning' : 'info')}
      <span>${text}</span>
      <button class="quiet small" aria-label="Dismiss" @click=${() => element.remove()}>${icon('close')}</button>`,
    element,
  );
  const toasts = document.querySelector('.toasts');
  toasts?.replaceChildren(...[...toasts.children, element].slice(-MAX_TOASTS));
  if (tone !== 'bad' && tone !== 'warn') {
    setTimeout(() => element.remove(), SHOWN_MS);
  }
}

export function clearToasts() {
  document.querySelector('.toasts')?.replaceChildren();
}

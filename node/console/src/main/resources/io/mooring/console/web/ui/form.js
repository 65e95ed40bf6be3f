import { html, nothing, render } from 'lit';
import { explain } from '../lib/api.js';
import { notice } from './parts.js';

/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {string} [value]
 * @property {string} [placeholder]
 * @property {string} [hint]
 * @property {string} [pattern]
 * @property {boolean} [required]
 */

/**
 * Asks for some texts. The dialog stays, with the error, until `submit` succeeds or the user cancels.
 *
 * @param {object} form
 * @param {unknown} form.title
 * @param {unknown} form.text what will happen
 * @param {Field[]} form.fields
 * @param {string} form.action the verb on the button
 * @param {(values: Record<string, string>) => unknown} form.submit
 * @returns {Promise<void>}
 */
export function ask({ title, text, fields, action, submit }) {
  const dialog = document.createElement('dialog');
  dialog.setAttribute('aria-labelledby', 'question');
  const send = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const entries = [...new FormData(/** @type {HTMLFormElement} */ (event.target))];
    draw('', true);
    try {
      await submit(Object.fromEntries(entries.map(([name, value]) => [name, String(value).trim()])));
      dialog.close();
    } catch (error) {
      draw(explain(error), false);
    }
  };
  const draw = (/** @type {string} */ problem, /** @type {boolean} */ busy) =>
    render(
      html`<form class="stack" @submit=${send}>
        <h2 id="question">${title}</h2>
        <p>${text}</p>
        ${fields.map(field)}
        <div aria-live="polite">${problem ? notice('bad', problem) : nothing}</div>
        <footer>
          <button type="button" @click=${() => dialog.close()}>Cancel</button>
          <button class="primary" ?disabled=${busy}>${action}</button>
        </footer>
      </form>`,
      dialog,
    );
  draw('', false);
  const cancel = () => dialog.close();
  addEventListener('hashchange', cancel);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => {
      removeEventListener('hashchange', cancel);
      dialog.remove();
      resolve();
    });
  });
}

/** @param {Field} field */
function field({ name, label, value = '', placeholder, hint, pattern, required }) {
  return html`<label class="field">
    ${label}
    <input
      name=${name}
      value=${value}
      placeholder=${placeholder ?? nothing}
      pattern=${pattern ?? nothing}
      ?required=${required}
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
    />
    ${hint ? html`<span class="muted">${hint}</span>` : nothing}
  </label>`;
}

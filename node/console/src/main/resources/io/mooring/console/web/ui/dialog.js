import { html, nothing, render } from 'lit';

/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {string} [value]
 * @property {string} [placeholder]
 * @property {string} [hint]
 * @property {string} [pattern]
 * @property {number} [maxLength]
 * @property {boolean} [required]
 */

/**
 * @typedef {object} Question
 * @property {unknown} title
 * @property {unknown} body what will happen
 * @property {string} action the verb on the button
 * @property {boolean} [danger] whether data is destroyed
 * @property {Field[]} [fields]
 */

/** @typedef {Record<string, string>} Values the trimmed text of each field */

/**
 * Opens a modal dialog. Unless it is a harmless form, Cancel has the focus, so that a stray Enter
 * does nothing. It cannot be canceled while `submit` runs, since that would not stop a request.
 *
 * @param {Question} question
 * @param {(values: Values) => unknown} [submit] returns a problem to show, or nothing to close
 * @returns {Promise<boolean>} whether a submission closed it; settles only after `submit` has
 */
export function ask({ title, body, action, danger = false, fields = [] }, submit = () => {}) {
  const dialog = document.createElement('dialog');
  dialog.setAttribute('aria-labelledby', 'question');
  dialog.setAttribute('aria-describedby', 'consequence');
  dialog.className = 'question';
  /** @type {Promise<unknown> | null} */
  let submitting = null;

  const send = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    if (submitting) return;
    const entries = [...new FormData(/** @type {HTMLFormElement} */ (event.target))];
    const values = entries.map(([name, value]) => [name, String(value).trim()]);
    submitting = Promise.resolve(submit(Object.fromEntries(values)));
    draw(nothing);
    const problem = await submitting;
    submitting = null;
    if (!problem) return dialog.close('yes');
    draw(problem);
    dialog.querySelector('input')?.focus();
  };
  const cancel = () => dialog.close();
  const draw = (/** @type {unknown} */ problem) => {
    const busy = submitting !== null;
    const guarded = danger || fields.length === 0;
    render(
      html`<form class="stack" @submit=${send}>
        <h2 id="question">${title}</h2>
        <div id="consequence">${body}</div>
        ${fields.map((each) => field(each, busy))}
        <div aria-live="polite">
          ${busy ? html`<span class="muted">Waiting for the cluster…</span>` : problem}
        </div>
        <footer>
          <button type="button" ?autofocus=${guarded} ?disabled=${busy} @click=${cancel}>
            Cancel
          </button>
          <button class="primary ${danger ? 'danger' : ''}" ?disabled=${busy}>${action}</button>
        </footer>
      </form>`,
      dialog,
    );
  };

  draw(nothing);
  dialog.addEventListener('cancel', (event) => submitting && event.preventDefault());
  dialog.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && event.repeat) event.preventDefault();
  });
  addEventListener('hashchange', cancel);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', async () => {
      removeEventListener('hashchange', cancel);
      dialog.remove();
      await submitting;
      resolve(dialog.returnValue === 'yes');
    });
  });
}

/** @param {Field} field @param {boolean} busy */
function field({ name, label, value = '', placeholder, hint, pattern, maxLength, required }, busy) {
  return html`<label class="field">
    ${label}
    <input
      name=${name}
      value=${value}
      placeholder=${placeholder ?? nothing}
      pattern=${pattern ?? nothing}
      maxlength=${maxLength ?? nothing}
      ?required=${required}
      ?readonly=${busy}
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
    />
    ${hint ? html`<span class="muted">${hint}</span>` : nothing}
  </label>`;
}

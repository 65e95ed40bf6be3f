import { html, render } from 'lit';

/**
 * Asks before an action. Cancel has the focus, so that a stray Enter does nothing.
 *
 * @param {object} question
 * @param {unknown} question.title
 * @param {unknown} question.body what will happen
 * @param {string} question.action the verb on the button
 * @param {boolean} [question.danger] whether data is destroyed
 * @returns {Promise<boolean>} false also when the user leaves the page
 */
export function confirm({ title, body, action, danger = false }) {
  const dialog = document.createElement('dialog');
  dialog.setAttribute('aria-labelledby', 'question');
  dialog.setAttribute('aria-describedby', 'consequence');
  render(
    html`<div class="stack">
      <h2 id="question">${title}</h2>
      <div id="consequence">${body}</div>
      <footer>
        <button autofocus @click=${() => dialog.close()}>Cancel</button>
        <button class="primary ${danger ? 'danger' : ''}" @click=${() => dialog.close('yes')}>${action}</button>
      </footer>
    </div>`,
    dialog,
  );
  const cancel = () => dialog.close();
  addEventListener('hashchange', cancel);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => {
      removeEventListener('hashchange', cancel);
      dialog.remove();
      resolve(dialog.returnValue === 'yes');
    });
  });
}

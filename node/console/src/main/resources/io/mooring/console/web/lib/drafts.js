/**
 * The unsaved edits of this tab. They outlive their editor and the session, so neither a click on
 * another key nor a login loses them. Logging out discards them, after a confirmation.
 *
 * @type {Map<string, import('../pages/keys/editor.js').Draft>}
 */
export const drafts = new Map();

addEventListener('beforeunload', (event) => {
  if (drafts.size > 0) event.preventDefault();
});

/**
 * The unsaved edits of this tab. They outlive their editor and the session, so neither a click on
 * another key nor an expired token loses them. Logging out, or in as another user, discards them.
 *
 * @type {Map<string, import('../pages/keys/editor.js').Draft>}
 */
export const drafts = new Map();

addEventListener('beforeunload', (event) => {
  if (drafts.size > 0) event.preventDefault();
});

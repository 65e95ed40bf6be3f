// Turns the dangers that members raise into findings.

/** @typedef {{id: string, title: string, advice: string}} Danger */

/**
 * Returns one finding for each danger, with the members that raise it and the advice of the first.
 *
 * @param {{members: {id: string, name: string, dangers?: Danger[]}[]}} cluster
 * @param {string[]} explained the IDs of the dangers that other findings already cover
 * @returns {import('./health.js').Finding[]}
 */
export function dangers({ members }, explained) {
  /** @type {Map<string, {danger: Danger, names: string[]}>} */
  const raised = new Map();
  for (const member of members) {
    for (const danger of member.dangers?.filter(({ id }) => !explained.includes(id)) ?? []) {
      const entry = raised.get(danger.id) ?? { danger, names: [] };
      entry.names.push(member.name || member.id);
      raised.set(danger.id, entry);
    }
  }
  return [...raised.values()].map(({ danger, names: [first, ...others] }) => ({
    tone: 'warn',
    title: danger.title,
    advice: `${first} reports: ${danger.advice}${others.length > 0 ? ` Also reported by ${others.join(', ')}.` : ''}`,
  }));
}

// All that a page shows follows from its link, such as #/keys?prefix=/config/. The fragment never
// reaches the member or a proxy, so no key ends up in a log of requests.

/** @typedef {URLSearchParams | Record<string, string | number | null | undefined>} Params */

/** The folder that contains all namespaces except the default one. */
export const NAMESPACES = '/namespaces/';

/**
 * Returns parameters without those that are null or undefined.
 *
 * @param {Params} params
 */
export function query(params) {
  if (params instanceof URLSearchParams) {
    return params;
  }
  const present = Object.entries(params).filter(([, value]) => value !== null && value !== undefined);
  return new URLSearchParams(present.map(([name, value]) => [name, String(value)]));
}

/**
 * Returns the link to a page. It stays in the namespace, unless the parameters name one.
 *
 * @param {string} page
 * @param {Params} [params]
 */
export function href(page, params = {}) {
  const all = new URLSearchParams(query(params));
  all.set('namespace', all.get('namespace') ?? namespace());
  all.delete('namespace', 'default');
  const text = all.toString().replaceAll('%2F', '/');
  return `#/${page}${text && '?'}${text}`;
}

/**
 * Goes to a page.
 *
 * @param {string} page
 * @param {Params} [params]
 * @param {{replace?: boolean}} [options] replace: without a step for the back button
 */
export function navigate(page, params = {}, { replace = false } = {}) {
  history[replace ? 'replaceState' : 'pushState'](null, '', href(page, params));
  dispatchEvent(new HashChangeEvent('hashchange'));
}

/** Returns the page and the parameters of the present link. */
export function current() {
  const [page = '', ...rest] = location.hash.replace(/^#\/?/, '').split('?');
  return { page: page || 'overview', params: new URLSearchParams(rest.join('?')) };
}

/** Returns the namespace that the present link names. */
export function namespace() {
  return current().params.get('namespace') || 'default';
}

// The address holds the whole view, as in #/topics?search=orders&sort=size_bytes&order=desc.

/** @returns {{page: string, params: Record<string, string>}} */
export function currentAddress() {
  const [, page, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash);
  return { page, params: Object.fromEntries(new URLSearchParams(query)) };
}

/**
 * Leaves out the parameters that are null or undefined.
 * @param {Record<string, string | number | null | undefined>} params
 */
export function queryText(params) {
  const text = new URLSearchParams(Object.entries(params).filter(([, value]) => value !== null && value !== undefined)).toString();
  return text ? `?${text}` : '';
}

/** @type {(page: string, params?: object) => string} */
export const addressOf = (page, params = {}) => `#/${page}${queryText(params)}`;

/**
 * The current address with some parameters changed.
 * @param {object} changes
 */
export function addressWith(changes) {
  const { page, params } = currentAddress();
  return addressOf(page, { ...params, ...changes });
}

// The client of the JSON API: docs/reference/http-api.md.
import { queryText } from './address.js';

/** Together with the pause between refreshes, this shows a hanging node within 5 s. */
const TIMEOUT_MS = 2800;
const TOKEN_KEY = 'millrace.token';

/**
 * `status` is 0 if the node has not responded.
 * @typedef {{status: number, data?: any, error?: string}} Reply
 */

// A browser may forbid the storage. The login then lasts as long as the page.
const storage = (() => {
  try {
    return localStorage;
  } catch {
    return {};
  }
})();

/** @returns {Promise<Reply>} */
async function send(method, path, timeoutMs = TIMEOUT_MS, authorization = storage[TOKEN_KEY] && `Bearer ${storage[TOKEN_KEY]}`) {
  try {
    const headers = authorization ? { Authorization: authorization } : {};
    const response = await fetch(`api/v1/${path}`, { method, headers, signal: AbortSignal.timeout(timeoutMs) });
    const isJson = response.headers.get('Content-Type') === 'application/json';
    const error = response.status === 431 ? 'the name is too long for an address; use the millrace command' : `the response has the status ${response.status}`;
    const body = isJson ? await response.json() : { error };
    return response.ok && isJson ? { status: response.status, data: body } : { status: response.status, error: body.error };
  } catch {
    return { status: 0, error: 'this node does not respond' };
  }
}

/** @type {(path: string, params?: object, timeoutMs?: number) => Promise<Reply>} */
export const get = (path, params = {}, timeoutMs = TIMEOUT_MS) => send('GET', path + queryText(params), timeoutMs);

export const hasToken = () => Boolean(storage[TOKEN_KEY]);
export const forgetToken = () => delete storage[TOKEN_KEY];

/** @type {(user: string, password: string) => Promise<Reply>} */
export async function logIn(user, password) {
  const reply = await send('POST', 'session', TIMEOUT_MS, `Basic ${btoa(String.fromCodePoint(...new TextEncoder().encode(`${user}:${password}`)))}`);
  if (reply.data) storage[TOKEN_KEY] = reply.data.token;
  return reply;
}

export async function logOut() {
  await send('DELETE', 'session');
  forgetToken();
}

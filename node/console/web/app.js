// Loads and draws the page that the address names, again and again, and handles the user's input.
import { clientsPage, mirrorsPage, reassignmentsPage, transactionsPage } from './activity.js';
import { addressWith, currentAddress } from './address.js';
import * as api from './api.js';
import { h, update } from './dom.js';
import { canSee, failureNotice, header, missingNotices, quorumNotice } from './frame.js';
import { groupPage, groupsPage } from './groups.js';
import { loginPage } from './login.js';
import { overviewPage } from './overview.js';
import { recordPage, recordsPage } from './records.js';
import { topicPage, topicsPage } from './topics.js';
import { trafficPage } from './traffic.js';

const REFRESH_MS = 2000;
const TYPING_PAUSE_MS = 150;

/**
 * @typedef {Record<string, import('./api.js').Reply>} Replies
 * @typedef {object} Page
 * @property {string} tab
 * @property {(params: object) => string} title
 * @property {(params: object, session: object) => Record<string, [string, object]>} requests by name: path and parameters
 * @property {(replies: Replies, params: object) => import('./dom.js').Child} render `replies.cluster` is there if the user may see it
 * @property {(replies: Replies) => void} [afterRender]
 * @property {(form: HTMLFormElement) => void} [onSubmit]
 * @property {(target: Element) => void} [onClick]
 * @property {() => void} [leave] for a page with its own state, which sends the event "redraw" when that changes
 */

/** @type {Map<string, Page>} */
const PAGES = new Map([
  ['', overviewPage], ['topics', topicsPage], ['topic', topicPage], ['groups', groupsPage], ['group', groupPage],
  ['clients', clientsPage], ['traffic', trafficPage], ['reassignments', reassignmentsPage], ['mirrors', mirrorsPage], ['transactions', transactionsPage],
  ['records', recordsPage], ['record', recordPage],
]);

const [headerArea, notices, main] = ['header', 'notices', 'main'].map((id) => document.getElementById(id));
const state = { session: null, loginError: null, shown: null, shownKey: null, updatedAt: null, generation: 0, timer: 0 };

/** Draws into `main`; from scratch if `key` names another page than the last time. */
function show(key, title, content) {
  if (key !== state.shownKey) {
    main.replaceChildren();
    if (state.shownKey !== null) main.focus({ preventScroll: true });
    window.scrollTo(0, 0);
  }
  update(main, content);
  if (key !== state.shownKey) main.querySelector('[autofocus]')?.focus();
  state.shownKey = key;
  document.title = `${title} · Millrace`;
}

/** @returns {Promise<Replies>} */
async function load(page, params) {
  // The session comes first, so that the page requests nothing that the user may not see.
  const session = await api.get('session');
  if (!canSee(session.data)) return { session };
  const requests = { ...(session.data.may_describe_cluster && { cluster: ['cluster'] }), ...page.requests(params, session.data) };
  const replies = await Promise.all(Object.entries(requests).map(async ([name, request]) => [name, await api.get(...request)]));
  return { session, ...Object.fromEntries(replies) };
}

/** @param {Replies} replies */
function draw(page, params, replies) {
  const failure = Object.values(replies).find((reply) => reply.status === 0 || reply.status >= 500) ?? (replies.session.error && replies.session);
  state.session = replies.session.data ?? state.session;
  main.classList.toggle('outdated', Boolean(failure));
  update(headerArea, header(state.session, failure ? null : replies.cluster?.data, page.tab));
  update(notices, failure ? failureNotice(failure.error, state.updatedAt) : [quorumNotice(replies.cluster?.data), missingNotices(Object.values(replies))]);
  if (failure) return;
  if (state.shown?.page !== page || state.shown.replies.session.data.principal !== state.session.principal || !canSee(state.session)) state.shown?.page.leave?.();
  state.shown = canSee(state.session) ? { page, params, replies } : null;
  if (!canSee(state.session)) {
    state.updatedAt = null;
    show('login', 'Log in', loginPage(state.session, state.loginError));
    return;
  }
  state.updatedAt = Date.now();
  drawPage(state.shown);
}

function drawPage({ page, params, replies }) {
  show(`${page.tab}/${page.title(params)}`, page.title(params), page.render(replies, params));
  page.afterRender?.(replies);
}

async function refresh() {
  clearTimeout(state.timer);
  state.generation += 1;
  const { generation } = state;
  const { page: name, params } = currentAddress();
  const page = PAGES.get(name) ?? overviewPage;
  const replies = await load(page, params);
  if (generation !== state.generation) return; // the address has changed meanwhile
  state.timer = setTimeout(() => document.hidden || refresh(), REFRESH_MS);
  // A token that has expired would hide a client certificate.
  if (replies.session.data?.principal === null && api.hasToken()) api.forgetToken();
  draw(page, params, replies);
}

function onSearch(field) {
  const { prefix } = field.dataset;
  history.replaceState(null, '', addressWith({ [`${prefix}search`]: field.value || null, [`${prefix}page`]: null }));
  clearTimeout(state.timer);
  state.generation += 1;
  state.timer = setTimeout(refresh, TYPING_PAUSE_MS);
}

async function onLogin(form) {
  state.generation += 1;
  const reply = await api.logIn(form.elements.user.value, form.elements.password.value);
  state.loginError = reply.error ?? null;
  form.elements.password.value = '';
  refresh();
}

window.addEventListener('hashchange', refresh);
window.addEventListener('redraw', () => state.shown && drawPage(state.shown));
main.addEventListener('click', (event) => state.shown?.page.onClick?.(event.target));
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', refresh);
document.addEventListener('visibilitychange', () => document.hidden || refresh());
document.addEventListener('input', (event) => event.target.type === 'search' && onSearch(event.target));
document.addEventListener('submit', (event) => {
  event.preventDefault();
  (state.shown?.page.onSubmit ?? onLogin)(event.target);
});
document.addEventListener('click', (event) => event.target.id === 'log-out' && api.logOut().then(refresh));
document.addEventListener('keydown', (event) => {
  const field = main.querySelector('input[type=search], input[name=grep]');
  if (event.key !== '/' || !field || event.target instanceof HTMLInputElement) return;
  event.preventDefault();
  field.focus();
});

update(headerArea, header(null, null, ''));
update(main, h('p.empty', {}, 'Loading…'));
refresh();

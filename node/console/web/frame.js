// What surrounds every page: the navigation, and the notices about missing information.
import { addressOf } from './address.js';
import { hasToken } from './api.js';
import { badge, h, userText } from './dom.js';
import { clock, sentence } from './format.js';

const TABS = [
  { page: '', title: 'Overview' },
  { page: 'topics', title: 'Topics' },
  { page: 'groups', title: 'Groups' },
  { page: 'clients', title: 'Clients', isOfCluster: true },
  { page: 'traffic', title: 'Zone traffic', isOfCluster: true },
  { page: 'reassignments', title: 'Reassignments', total: 'reassignments' },
  { page: 'mirrors', title: 'Mirrors', total: 'mirrors' },
  { page: 'transactions', title: 'Late transactions', total: 'late_transactions' },
];

export const canSee = (session) => Boolean(session) && (!session.login_required || session.principal !== null);

function navigation(session, cluster, currentTab) {
  const tabs = TABS.filter((tab) => session.may_describe_cluster || !(tab.total || tab.isOfCluster));
  return h('nav', { 'aria-label': 'Console' }, tabs.map((tab) =>
    h('a', { href: addressOf(tab.page), 'aria-current': tab.page === currentTab && 'page' },
      tab.title, cluster?.totals[tab.total] > 0 && h('span.total', {}, cluster.totals[tab.total]))));
}

/**
 * @param {?object} session
 * @param {?object} cluster null if the health is not known
 * @param {string} currentTab
 */
export function header(session, cluster, currentTab) {
  const health = (cluster?.healthy ?? null) === null ? badge('plain', 'Health unknown') : cluster.healthy ? badge('good', 'Healthy') : badge('bad', 'Not healthy');
  return [
    h('a.brand', { href: addressOf('') }, h('img', { src: 'console/icon.svg', alt: '', width: 26, height: 26 }), 'Millrace'),
    canSee(session) && navigation(session, cluster, currentTab),
    canSee(session) && h('div.account', {},
      session.may_describe_cluster && h('a', { href: addressOf(''), id: 'health' }, health),
      session.principal && h('span.principal', {}, userText(session.principal.replace(/^User:/, ''))),
      session.principal && hasToken() && h('button.button', { type: 'button', id: 'log-out' }, 'Log out')),
  ];
}

/**
 * Names the nodes whose figures are missing from the replies.
 * @param {import('./api.js').Reply[]} replies
 */
export function missingNotices(replies) {
  const reasons = new Map(replies.flatMap((reply) => reply.data?.missing ?? []).map((each) => [each.node_id, each.reason]));
  return [...new Set(reasons.values())].map((reason) => {
    const nodes = [...reasons.keys()].filter((node) => reasons.get(node) === reason).sort((a, b) => a - b);
    return h('p.notice.warn', {},
      h('strong', {}, `No current report from node ${nodes.join(' and node ')}: `), `${nodes.length > 1 ? 'for each, ' : ''}${reason}. Faults, sizes, traffic and groups may be missing.`);
  });
}

/** @param {?object} cluster */
export function quorumNotice(cluster) {
  return cluster?.reasons.some((reason) => reason.kind === 'no_quorum_leader') && h('p.notice.bad', {},
    h('strong', {}, 'The metadata quorum has no leader. '), 'The leaders and in-sync replicas that are shown are the last known ones.');
}

/**
 * @param {string} error
 * @param {?number} updatedAt when the page last had current data
 */
export function failureNotice(error, updatedAt) {
  return h('p.notice.bad', {}, h('strong', {}, sentence(error)),
    updatedAt && ` The page shows the state of ${clock(updatedAt)}.`, ' The console keeps trying; the other nodes serve it too.');
}

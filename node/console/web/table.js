// Lists of the API as tables. The node searches, sorts and pages; the address holds those choices.
import { addressWith } from './address.js';
import { card, h } from './dom.js';
import { count, sentence } from './format.js';

const PAGE_ROWS = 50;

/**
 * @typedef {object} Column
 * @property {string} title
 * @property {(item: any) => import('./dom.js').Child} cell
 * @property {string} [sort] the field of the API by which the column sorts
 * @property {boolean} [isNumber] is aligned to the right, and sorts in descending order first
 * @property {boolean} [isMinor] is left out on narrow screens
 */
/**
 * @typedef {object} List
 * @property {string} noun what the rows are, in the plural
 * @property {Column[]} columns
 * @property {string} sort the default
 * @property {'asc' | 'desc'} [order] the default
 * @property {string} [prefix] of its parameters in the address, if a page has several lists
 * @property {import('./dom.js').Child} empty the text for a list without rows
 */

/**
 * Returns the parameters for the API. An address that was edited by hand falls back to the defaults.
 * @param {List} list
 * @param {Record<string, string>} params
 */
export function listQuery(list, params) {
  const own = (name) => params[(list.prefix ?? '') + name];
  const isSorted = list.columns.some((column) => column.sort && column.sort === own('sort'));
  const order = isSorted ? own('order') : list.order;
  const page = Math.min(Math.max(Number.parseInt(own('page'), 10) || 1, 1), 1e6);
  return {
    search: own('search') || null,
    sort: isSorted ? own('sort') : list.sort,
    order: order === 'desc' ? 'desc' : 'asc',
    offset: (page - 1) * PAGE_ROWS,
    limit: PAGE_ROWS,
  };
}

/** @param {Column} column */
const classesOf = (column) => `${column.isNumber ? '.number' : ''}${column.isMinor ? '.minor' : ''}`;

/**
 * @param {Column[]} columns
 * @param {import('./api.js').Reply} reply
 * @param {import('./dom.js').Child} empty
 * @param {(column: Column) => HTMLElement} [heading]
 */
export function table(columns, reply, empty, heading = (column) => h(`th${classesOf(column)}`, { scope: 'col' }, column.title)) {
  if (reply.error) return h('p.empty', {}, sentence(reply.error));
  if (reply.data.items.length === 0) return h('p.empty', {}, reply.data.missing.length > 0 ? 'None is known, but not all nodes have reported.' : empty);
  const row = (item) => h('tr', {}, columns.map((column) => h(`td${classesOf(column)}`, {}, column.cell(item))));
  return h('div.scroll', {}, h('table', {}, h('thead', {}, h('tr', {}, columns.map(heading))), h('tbody', {}, reply.data.items.map(row))));
}

function sortingHeading(column, query, prefix) {
  const isCurrent = column.sort === query.sort;
  const isNextDescending = isCurrent ? query.order === 'asc' : column.isNumber;
  const href = addressWith({ [`${prefix}sort`]: column.sort, [`${prefix}order`]: isNextDescending ? 'desc' : 'asc', [`${prefix}page`]: null });
  return h(`th${classesOf(column)}`, { scope: 'col', 'aria-sort': isCurrent && (query.order === 'asc' ? 'ascending' : 'descending') },
    column.sort ? h('a', { href }, column.title) : column.title);
}

function pager(total, query, prefix) {
  if (total <= PAGE_ROWS && query.offset === 0) return null;
  const page = query.offset / PAGE_ROWS + 1;
  const last = Math.max(Math.ceil(total / PAGE_ROWS), 1);
  const step = (title, to, isPossible) =>
    h('a.button', { href: isPossible && addressWith({ [`${prefix}page`]: to }), 'aria-disabled': !isPossible && 'true' }, title);
  return h('nav.pager', { 'aria-label': 'Pages' },
    h('span', {}, `Page ${count(page)} of ${count(last)}`), step('Previous', Math.min(page - 1, last), page > 1), step('Next', page + 1, page < last));
}

/**
 * A card with a search field, a table that can be sorted, and links to further pages.
 * @param {string} title
 * @param {List} list
 * @param {import('./api.js').Reply} reply
 * @param {Record<string, string>} params
 */
export function listCard(title, list, reply, params) {
  const query = listQuery(list, params);
  const prefix = list.prefix ?? '';
  const total = reply.data?.total;
  const search = h('input', {
    type: 'search', value: query.search ?? '', placeholder: 'Search', 'aria-label': `Search ${list.noun}`,
    'data-prefix': prefix, maxlength: 250, autocomplete: 'off', spellcheck: 'false',
  });
  const empty = total > 0 ? 'The list is shorter than this.' : query.search ? `No ${list.noun} match the search.` : list.empty;
  return card([title, ' ', total !== undefined && h('span.total', {}, count(total))], search,
    table(list.columns, reply, empty, (column) => sortingHeading(column, query, prefix)), pager(total ?? 0, query, prefix));
}

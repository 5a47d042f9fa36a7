// The page of the bytes and dollars that cross zones.
import { card, h, userText } from './dom.js';
import { byteRate } from './format.js';
import { topicLink } from './groups.js';
import { table } from './table.js';

/** @type {(value: number) => string} */
const dollars = (value) => value.toLocaleString('en-US', { style: 'currency', currency: 'USD' });

/** @type {(title: string, kind: string) => import('./table.js').Column} */
const rateColumn = (title, kind) => ({ title, isNumber: true, isMinor: true, cell: (row) => byteRate(row[`${kind}_bytes_per_second`]) });

const CLIENT_COLUMNS = [
  rateColumn('Produce', 'produce'), rateColumn('Fetch', 'fetch'),
  { title: 'A month', isNumber: true, cell: (row) => `${row.estimated_bytes_per_second > 0 ? '≈ ' : ''}${dollars(row.dollars_per_month)}` },
];
const TOPIC_COLUMNS = [rateColumn('Replication', 'replication'), ...CLIENT_COLUMNS];
const SAVING_COLUMNS = [
  { title: 'Setting', cell: (row) => [h('code', {}, row.setting), h('p.footnote', {}, row.advice)] },
  { title: 'Saves a month', isNumber: true, cell: (row) => dollars(row.dollars_per_month) },
];

/** @param {import('./app.js').Replies} replies */
function render({ traffic }) {
  if (traffic.error) return card('Traffic between zones', null, table([], traffic, null));
  const { total, savings, topics, clients, missing, dollars_per_gb: price } = traffic.data;
  const rows = (title, columns, items, empty) => card(title, null, table(columns, { data: { items, missing } }, empty));
  return [
    rows('Traffic between zones', [{ title: 'Total', cell: () => 'All topics' }, ...TOPIC_COLUMNS], [total], null),
    rows('What would save most', SAVING_COLUMNS, savings, 'No setting would save anything at the current traffic.'),
    rows('Topics', [{ title: 'Topic', cell: (row) => topicLink(row.name) }, ...TOPIC_COLUMNS], topics,
      'No records have crossed zones in the last minute. Nodes without broker.rack are not counted.'),
    rows('Clients', [{ title: 'Client id', cell: (row) => userText(row.client_id) }, { title: 'User', cell: (row) => userText(row.user) }, ...CLIENT_COLUMNS],
      clients, 'No client that you may see has moved records across zones in the last minute.'),
    h('p.footnote', {}, `Averages of the last 30 to 60 s, at ${dollars(price)} a GB. The savings overlap. ≈ marks clients that have no client.rack, are in no subnet of `,
      h('code', {}, 'millrace.client.racks'), ', and count as spread evenly over the zones.'),
  ];
}

/** @type {import('./app.js').Page} */
export const trafficPage = { tab: 'traffic', title: () => 'Zone traffic', requests: () => ({ traffic: ['traffic'] }), render };

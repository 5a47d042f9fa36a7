// All parts of one record.
import { badge, h, userText } from './dom.js';
import { bytes, sentence } from './format.js';
import { recordAddress } from './record_links.js';
import { blockText, inlineText } from './record_text.js';

const SCHEMA_TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @type {(record: object, name: 'key' | 'value') => import('./record_text.js').Field} */
export const fieldOf = (record, name) => ({ text: record[name], encoding: record[`${name}_encoding`] });

const warning = (title, text) => h('p.notice.warn', {}, h('strong', {}, `${title} `), text);

function fieldSection(title, record, name, whereWhole) {
  const [schema, error] = [record[`${name}_schema`], record[`${name}_error`]];
  return h(`section.${name}`, {},
    h('h3', {}, title, record[name] && h('span', {}, bytes(record[`${name}_bytes`])),
      schema && badge(error ? 'warn' : 'good', `${SCHEMA_TYPES[schema.type] ?? 'Schema'} · id ${schema.id}`)),
    error && warning('Not decoded.', sentence(error)),
    record.truncated?.includes(name) && warning('This is only the beginning.', whereWhole),
    blockText(fieldOf(record, name)));
}

function headerSection(record, whereWhole) {
  const isTruncated = record.truncated?.includes('headers');
  return (record.headers.length > 0 || isTruncated) && h('section.headers', {},
    h('h3', {}, 'Headers', h('span', {}, record.headers.length)),
    isTruncated && warning('The record has further headers.', whereWhole),
    h('dl', {}, record.headers.map(({ key, value, encoding }) => [h('dt', {}, userText(key)), h('dd', {}, inlineText({ text: value, encoding }, Infinity))])));
}

/** Share groups and Kafka Connect name the original of a dead letter in its headers. */
export function originalLink(record) {
  for (const prefix of ['__dlq.errors.', '__connect.errors.']) {
    const [topic, partition, offset] = ['topic', 'partition', 'offset'].map((name) => record.headers.findLast((header) => header.key === prefix + name)?.value);
    if (topic && /^\d+$/.test(partition) && /^\d+$/.test(offset)) return h('a.button.original', { href: recordAddress(topic, partition, offset) }, 'Show the original');
  }
  return null;
}

/**
 * @param {object} record
 * @param {import('./dom.js').Child} whereWhole says where the rest of a truncated record is
 * @param {import('./dom.js').Child} [actions]
 */
export function recordDetails(record, whereWhole, actions) {
  return h('div.record', {},
    fieldSection('Value', record, 'value', whereWhole),
    h('div', {}, fieldSection('Key', record, 'key', whereWhole), headerSection(record, whereWhole), actions));
}

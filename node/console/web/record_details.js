// All parts of one record.
import { badge, h, userText } from './dom.js';
import { bytes, sentence } from './format.js';
import { recordAddress } from './record_links.js';
import { blockText, headerField, inlineText } from './record_text.js';

const SCHEMA_TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @type {(record: object, name: 'key' | 'value') => import('./record_text.js').Field} */
export const fieldOf = (record, name) => ({ text: record[name], encoding: record[`${name}_encoding`] });

const LETTER_PREFIXES = ['__dlq.errors.', '__connect.errors.', '__streams.errors.', 'kafka_dlt-original-', 'kafka_original-'];
/** Longer header values, such as stack traces, get the whole width. */
const NARROW_HEADER_CHARACTERS_MAX = 120;

/** The type's name without its namespace. */
export const typeBadge = (schema) => schema?.name && h('span', { title: schema.name }, badge('plain', userText(schema.name.split('.').at(-1))));

const warning = (title, text) => h('p.notice.warn', {}, h('strong', {}, `${title} `), text);

function fieldSection(title, record, name, whereWhole) {
  const [schema, error] = [record[`${name}_schema`], record[`${name}_error`]];
  return h(`section.${name}`, {},
    h('h3', {}, title, record[name] && h('span', {}, bytes(record[`${name}_bytes`])),
      schema && badge(error ? 'warn' : 'good', [SCHEMA_TYPES[schema.type] ?? 'Schema', schema.id && ` · id ${schema.id}`]), typeBadge(schema)),
    schema?.omitted && warning('Not decoded whole.', sentence(`the schema lacks ${schema.omitted}`)),
    error && warning('Not decoded.', sentence(error)),
    record.truncated?.includes(name) && warning('This is only the beginning.', whereWhole),
    blockText(fieldOf(record, name)),
    schema?.branches && h('dl', {}, Object.entries(schema.branches).map(([path, type]) => [h('dt', {}, 'Type of ', userText(path)), h('dd', {}, userText(type))])));
}

function headerSection(record, whereWhole) {
  const isTruncated = record.truncated?.includes('headers');
  return (record.headers.length > 0 || isTruncated) && h('section.headers', {},
    h('h3', {}, 'Headers', h('span', {}, record.headers.length)),
    isTruncated && warning('The record has further headers.', whereWhole),
    h('dl', {}, record.headers.map((header) => [h('dt', {}, userText(header.key_encoding ? `${header.key} (base64)` : header.key)), h('dd', {}, inlineText(headerField(header), Infinity))])));
}

/** Share groups, Kafka Connect, Kafka Streams and Spring name the original of a dead letter in its headers. */
export function originalLink(record) {
  for (const prefix of LETTER_PREFIXES) {
    // Spring adds headers at each retry topic, so its first ones name the original.
    const values = (name) => record.headers.filter((header) => header.key === prefix + name).map((header) => headerField(header).text);
    const [topic, partition, offset] = ['topic', 'partition', 'offset'].map((name) => values(name).at(prefix.startsWith('kafka_') ? 0 : -1));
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
  const headers = headerSection(record, whereWhole);
  const isWide = record.headers.some(({ value }) => value?.length > NARROW_HEADER_CHARACTERS_MAX);
  return h('div.record', {},
    fieldSection('Value', record, 'value', whereWhole),
    h('div', {}, fieldSection('Key', record, 'key', whereWhole), !isWide && headers, actions),
    isWide && headers);
}

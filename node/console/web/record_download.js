// Saves records as JSON lines, in the form of `millrace consume -o json`.
import { h } from './dom.js';
import { getRecords } from './record_reader.js';

function jsonLine(record) {
  const isJson = (name) => ['offset', 'timestamp'].includes(name) || (record[`${name}_schema`] && !record[`${name}_error`] && !record.truncated?.includes(name));
  const fields = Object.entries(record).filter(([name]) => !name.endsWith('_bytes'));
  return `{${fields.map(([name, value]) => `"${name}":${isJson(name) ? value : JSON.stringify(value)}`).join(',')}}\n`;
}

/** A list has only the beginning of a large record. */
async function reread(record) {
  const { topic, partition, offset } = record;
  const found = (await getRecords({ topic, partition, offset, limit: 1 })).data?.items[0];
  return found?.offset === offset ? found : record;
}

/**
 * @param {object[]} records of one topic, at least one
 * @returns {Promise<number>} how many of them are truncated in the file
 */
export async function download(records) {
  const whole = [];
  for (const record of records) whole.push(record.truncated ? await reread(record) : record);
  const href = URL.createObjectURL(new Blob(whole.map(jsonLine), { type: 'application/jsonl' }));
  h('a', { href, download: `${records[0].topic}.jsonl` }).click();
  URL.revokeObjectURL(href);
  return whole.filter((record) => record.truncated).length;
}

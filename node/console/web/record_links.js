// Links to the page of records, for the other pages.
import { addressOf } from './address.js';

/**
 * Whether this node shows records: `millrace.console.records`.
 * @param {import('./app.js').Replies} replies
 */
export const showsRecords = (replies) => replies.session.data?.shows_records === true;

/**
 * The newest records of a topic, or of one partition.
 * @type {(topic: string, partition?: number) => string}
 */
export const recordsAddress = (topic, partition) => addressOf('records', { topic, partition });

/**
 * One record. If that offset has none, the page says so and shows the next one.
 * @type {(topic: string, partition: number | string, offset: number | string) => string}
 */
export const recordAddress = (topic, partition, offset) => addressOf('record', { topic, partition, offset });

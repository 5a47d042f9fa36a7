// Keys, values and headers as text, as formatted JSON, or in hex.
import { h } from './dom.js';
import { bytes, UNKNOWN } from './format.js';

const PREVIEW_CHARACTERS_MAX = 300;
const HEX_BYTES_MAX = 16384;
const JSON_DEPTH_MAX = 100;
const JSON_TOKENS_MAX = 100000;
const COLORED_TOKENS_MAX = 5000;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;

/** @typedef {{text: ?string, encoding?: string}} Field */

const isBinary = ({ text, encoding }) => encoding === 'base64' || /[\0-\x08\x0b\x0c\x0e-\x1f]/.test(text);
const bytesOf = ({ text, encoding }) => (encoding === 'base64' ? Uint8Array.from(atob(text), (each) => each.charCodeAt(0)) : new TextEncoder().encode(text));
const hex = (values) => Array.from(values, (value) => value.toString(16).padStart(2, '0')).join(' ');
const absent = (text) => h('span.absent', {}, text === null ? 'null' : 'empty');

function hexDump(values) {
  const lines = [];
  for (let at = 0; at < Math.min(values.length, HEX_BYTES_MAX); at += 16) {
    const row = values.subarray(at, at + 16);
    lines.push(`${at.toString(16).padStart(4, '0')}  ${hex(row).padEnd(47)}  ${String.fromCharCode(...row).replace(/[^ -~]/g, '.')}`);
  }
  if (values.length > HEX_BYTES_MAX) lines.push(`… and ${bytes(values.length - HEX_BYTES_MAX)} more in the download`);
  return lines.join('\n');
}

/** Returns null unless the text is JSON within the limits. It only adds white space, so numbers keep all their digits. */
function formattedJson(text) {
  let tokens;
  try {
    JSON.parse(text);
    tokens = text.match(JSON_TOKEN);
  } catch {
    return null;
  }
  if (tokens.length > JSON_TOKENS_MAX) return null;
  const isColored = tokens.length <= COLORED_TOKENS_MAX;
  const parts = [];
  let depth = 0;
  const newLine = (step) => `\n${'  '.repeat(depth += step)}`;
  for (const [index, token] of tokens.entries()) {
    if (token === '{' || token === '[') parts.push(token + newLine(1));
    else if (token === '}' || token === ']') parts.push(newLine(-1) + token);
    else if (token === ',') parts.push(token + newLine(0));
    else if (token === ':') parts.push(': ');
    else if (!isColored || '{['.includes(token[0])) parts.push(token);
    else parts.push(h(tokens[index + 1] === ':' ? 'span.json-name' : token[0] === '"' ? 'span.json-string' : 'span.json-literal', {}, token));
    if (depth > JSON_DEPTH_MAX) return null;
  }
  return isColored ? parts : parts.join('');
}

/**
 * On one line.
 * @param {Field} field
 * @param {number} [charactersMax] a multiple of 4, because of base64
 */
export function inlineText(field, charactersMax = PREVIEW_CHARACTERS_MAX) {
  if (!field.text) return absent(field.text);
  const text = field.text.slice(0, charactersMax);
  return isBinary(field) ? h('code.binary', {}, hex(bytesOf({ ...field, text }))) : h('code', {}, h('bdi', {}, text));
}

/** @param {Field} field */
export function blockText(field) {
  if (!field.text) return h('pre', {}, absent(field.text));
  return isBinary(field) ? h('pre.hex', { tabindex: 0 }, hexDump(bytesOf(field))) : h('pre', { tabindex: 0 }, formattedJson(field.text) ?? field.text);
}

/** In local time, such as "2026-03-01 14:05:09.250". A producer may set any number, which stays as it is. */
export function timeText(timestamp) {
  const ms = Number(timestamp);
  if (ms === -1) return UNKNOWN;
  if (!(ms >= 0 && ms < Date.UTC(9999))) return String(timestamp);
  return new Date(ms - new Date(ms).getTimezoneOffset() * 60000).toISOString().slice(0, -1).replace('T', ' ');
}

// Numbers as text. Each function returns a dash for null, which the API uses for an unknown value.

export const UNKNOWN = '–';

/** @type {(format: (value: number) => string) => (value: ?number) => string} */
const orUnknown = (format) => (value) => (value === null || value === undefined ? UNKNOWN : format(value));

const threeDigits = (value) => String(Number(value.toPrecision(3)));

export const count = orUnknown((value) => value.toLocaleString('en-US'));

export const bytes = orUnknown((value) => {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
  let power = 0;
  while (value / 1000 ** power >= 999.5 && power < units.length - 1) power += 1;
  return `${threeDigits(value / 1000 ** power)} ${units[power]}`;
});

export const byteRate = orUnknown((value) => `${bytes(value)}/s`);

export const latency = orUnknown((ms) => (ms < 999.5 ? `${threeDigits(ms)} ms` : `${threeDigits(ms / 1000)} s`));

/** In the two largest units, such as "3 h 20 min". */
export const duration = orUnknown((ms) => {
  const seconds = Math.floor(ms / 1000);
  const units = [['d', 86400], ['h', 3600], ['min', 60], ['s', 1]];
  const first = units.findIndex(([, size]) => seconds >= size);
  if (first < 0) return ms > 0 ? '< 1 s' : '0 s';
  const [[unit, size], [nextUnit, nextSize] = []] = units.slice(first);
  const whole = Math.floor(seconds / size);
  const rest = nextUnit && whole < 10 ? Math.floor((seconds % size) / nextSize) : 0;
  return `${count(whole)} ${unit}${rest > 0 ? ` ${rest} ${nextUnit}` : ''}`;
});

export const percent = orUnknown((value) => `${threeDigits(value)} %`);

/** @type {(ms: number, hasSeconds?: boolean) => string} */
export const clock = (ms, hasSeconds = true) =>
  new Date(ms).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit', second: hasSeconds ? '2-digit' : undefined });

/** @type {(number: number, noun: string) => string} */
export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;

/**
 * Marks a sum from which some partitions are missing.
 * @type {(isComplete: boolean, text: string) => string}
 */
export const atLeastUnless = (isComplete, text) => (isComplete || text === UNKNOWN ? text : `≥ ${text}`);

/** @type {(text: string) => string} */
export const sentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

// Figures as the pages show them. A no-break space keeps each with its unit.

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
const digits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const time = new Intl.DateTimeFormat('en', { timeStyle: 'medium', hourCycle: 'h23' });
const minute = new Intl.DateTimeFormat('en', { timeStyle: 'short', hourCycle: 'h23' });
const day = new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric' });

/**
 * Such as 1,234,567.
 *
 * @param {number | bigint | string} n a string is a whole number of the gateway
 */
export function count(n) {
  return whole.format(typeof n === 'string' ? BigInt(n) : n);
}

/**
 * Such as 1.2M.
 *
 * @param {number} n
 */
export function compact(n) {
  return short.format(n);
}

/**
 * Such as 1.5 MiB.
 *
 * @param {number} bytes
 */
export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** power;
  return `${(value < 1000 ? digits : whole).format(value)}\u00a0${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

/** @type {[string, number][]} */
const UNITS = [['d', 86_400], ['h', 3600], ['min', 60], ['s', 1]];

/**
 * Such as 3 min 5 s.
 *
 * @param {number} seconds
 */
export function duration(seconds) {
  const total = Math.max(0, Math.round(seconds));
  const first = UNITS.findIndex(([, length]) => total >= length || length === 1);
  const [unit, length] = UNITS[first];
  const [nextUnit, nextLength] = UNITS[first + 1] ?? UNITS[first];
  const rest = Math.floor((total % length) / nextLength);
  return `${count(Math.floor(total / length))}\u00a0${unit}${rest ? ` ${rest}\u00a0${nextUnit}` : ''}`;
}

/**
 * Such as 1.25 ms.
 *
 * @param {number} seconds
 */
export function latency(seconds) {
  return seconds >= 1
    ? `${digits.format(seconds)}\u00a0s`
    : `${digits.format(Math.round(seconds * 1e5) / 100)}\u00a0ms`;
}

/**
 * The local time of day, such as 14:05:09.
 *
 * @param {number} ms since 1970
 */
export function clock(ms) {
  return time.format(ms);
}

/**
 * Such as "since 14:05 (3 min 5 s)", with the date unless it is today's.
 *
 * @param {number} seconds how long ago
 */
export function since(seconds) {
  const then = new Date(Date.now() - seconds * 1000);
  const date = then.toDateString() === new Date().toDateString() ? '' : `${day.format(then)}, `;
  return `since ${date}${minute.format(then)} (${duration(seconds)})`;
}

/**
 * Such as 3 keys.
 *
 * @param {number} n
 * @param {string} one
 * @param {string} [many]
 */
export function plural(n, one, many = `${one}s`) {
  return `${count(n)} ${n === 1 ? one : many}`;
}

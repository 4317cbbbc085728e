// Numbers, times and bytes, as people read them.

// "12 µs", "0.4 ms", "43 ms", "2.1 s", "3 min": as much as one reads at a glance.
export function span(ms) {
  if (ms === null || ms === undefined) {
    return 'unknown';
  }
  const units = [[864e5, 'd'], [36e5, 'h'], [60e3, 'min'], [1000, 's']];
  const [size, unit] = units.find(([each]) => ms >= each) ??
      (ms > 0 && ms < 1 ? [0.001, 'µs'] : [1, 'ms']);
  const value = ms / size;
  return `${value < 10 ? Number(value.toFixed(1)) : Math.round(value)}\u00a0${unit}`;
}

export const number = (value) =>
    (value === null ? 'unknown' : Math.round(value).toLocaleString('en'));

export const count = (value, noun, plural = `${noun}s`) =>
    `${number(value)} ${value === 1 ? noun : plural}`;

export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power === 0 ? count(bytes, 'byte')
    : `${(bytes / 1024 ** power).toFixed(1)} ${'KMGT'[power - 1]}iB`;
}

// A stamp is a time with a counter behind its Z.
export const timeOf = (stamp) => new Date(typeof stamp === 'string' ? stamp.replace(/Z.+/, 'Z')
                                                                    : stamp);

// The local time of day, with its date unless that is today.
export function clock(stamp, digits) {
  const time = timeOf(stamp);
  const isToday = time.toDateString() === new Date().toDateString();
  return time.toLocaleString('en-GB', {
    ...(!isToday && {day: 'numeric', month: 'short'}),
    hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: digits,
  });
}

// Compares two versions of a key. A key that does not exist has none.
export const isOlder = (version, than) =>
    (version ?? '').localeCompare(than ?? '', 'en', {numeric: true}) < 0;

export const hexOf = (character) => character.charCodeAt(0).toString(16).padStart(2, '0');

// Text as it is, and bytes that are no text as redis-cli writes them: \xff.
export const textOr = (text, base64) => text ??
    atob(base64 ?? '').replace(/[^ -[\]-~]/g, (character) => `\\x${hexOf(character)}`);

// Any result of a command.
export const textOf = (result) => (result?.$base64 ? textOr(null, result.$base64)
  : typeof result === 'object' ? JSON.stringify(result) : String(result));

export const shortened = (text, most = 120) =>
    (text.length > most ? `${text.slice(0, most)}…` : text);

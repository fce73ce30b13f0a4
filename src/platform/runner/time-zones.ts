/** The time zones of this machine's IANA database, for cores: they may not use `Intl` themselves. */
import type { TimeZones } from '../../base/cron.js';

/** Names differ in case only, so users cannot fill the cache. */
const formats = new Map<string, Intl.DateTimeFormat>();

const OFFSET = /GMT([+-])(\d+):(\d+)(?::(\d+))?$/;

function formatOf(timeZone: string): Intl.DateTimeFormat | null {
  const key = timeZone.toLowerCase();
  const known = formats.get(key);
  if (known !== undefined) return known;
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    formats.set(key, format);
    return format;
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

export const timeZones: TimeZones = (name) => {
  if (name === 'UTC') return () => 0; // without loading the database
  const format = formatOf(name);
  if (format === null) return null;
  return (atMs) => {
    const [, sign, hours = 0, minutes = 0, seconds = 0] = OFFSET.exec(format.format(atMs)) ?? [];
    return (sign === '-' ? -1000 : 1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
  };
};

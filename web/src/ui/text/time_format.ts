// Formats dates, times and durations. Functions that depend on the current time take it as a parameter, for
// the sake of tests.

const kDay_ms = 86_400_000;

function locale(): string {
  // The web app is in English. Use the browser's variant of English, if it has one, for the clock format and
  // the order of day and month.
  const own = typeof navigator === 'undefined' ? undefined : navigator.language;
  return own !== undefined && own.toLowerCase().startsWith('en') ? own : 'en-GB';
}

const formats = new Map<string, Intl.DateTimeFormat>();

// Formats are cached, because creating one costs more than using it a hundred times.
function format(key: string, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  let formatter = formats.get(key);
  if (formatter === undefined) {
    formatter = new Intl.DateTimeFormat(locale(), options);
    formats.set(key, formatter);
  }
  return formatter;
}

// Returns a sequential number for the local calendar day.
export function dayNumber(at: Date): number {
  return Math.round(Date.UTC(at.getFullYear(), at.getMonth(), at.getDate()) / kDay_ms);
}

export function clockLabel(at: Date): string {
  return format('clock', { timeStyle: 'short' }).format(at);
}

// The time without AM or PM. Consecutive messages from one sender are shown as a group, and this label fits
// the narrow column beside each message after the group's first.
export function shortClockLabel(at: Date): string {
  return clockLabel(at).replace(/\s*[ap]\.?m\.?$/iu, '');
}

export function clockSecondsLabel(at: Date): string {
  return format('seconds', { hour: '2-digit', minute: '2-digit', second: '2-digit' }).format(at);
}

export function fullLabel(at: Date): string {
  return format('full', {
    weekday: 'long',
    day: 'numeric',
    month: 'long',
    year: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
  }).format(at);
}

// For example "25 Dec 2026, 09:41".
export function dateTimeLabel(at: Date): string {
  return format('moment', { dateStyle: 'medium', timeStyle: 'short' }).format(at);
}

// The label of a day separator.
export function dayLabel(at: Date, now: Date): string {
  const ago = dayNumber(now) - dayNumber(at);
  if (ago === 0) return 'Today';
  if (ago === 1) return 'Yesterday';
  if (ago > 1 && ago < 7) return format('weekday', { weekday: 'long' }).format(at);
  if (at.getFullYear() === now.getFullYear())
    return format('day', { weekday: 'long', day: 'numeric', month: 'long' }).format(at);
  return format('day_year', { day: 'numeric', month: 'long', year: 'numeric' }).format(at);
}

// The short time in the conversation list. Older times are shown with less precision.
export function rowLabel(at: Date, now: Date): string {
  const ago = dayNumber(now) - dayNumber(at);
  if (ago === 0) return clockLabel(at);
  if (ago === 1) return 'Yesterday';
  if (ago > 1 && ago < 7) return format('weekday_short', { weekday: 'short' }).format(at);
  if (at.getFullYear() === now.getFullYear())
    return format('day_short', { day: 'numeric', month: 'short' }).format(at);
  return format('day_year_short', { day: 'numeric', month: 'short', year: 'numeric' }).format(at);
}

// For example "40 ms", "3.2 s", "2 min" or "3 h".
export function durationLabel(durationMs: number): string {
  if (durationMs < 1_000) return `${String(Math.round(durationMs))} ms`;
  if (durationMs < 10_000) return `${(durationMs / 1_000).toFixed(1)} s`;
  if (durationMs < 120_000) return `${String(Math.round(durationMs / 1_000))} s`;
  if (durationMs < 7_200_000) return `${String(Math.round(durationMs / 60_000))} min`;
  return `${String(Math.round(durationMs / 3_600_000))} h`;
}

export function msToNextDay(now: Date): number {
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + 1).getTime() - now.getTime();
}

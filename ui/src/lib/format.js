// Formatting of times, durations and numbers.

const minute = 60;
const hour = 60 * minute;
const day = 24 * hour;

/**
 * A duration in at most two units: "850 ms", "12 s", "3 min 20 s", "2 d 4 h".
 * @param {number|null|undefined} seconds
 */
export function duration(seconds) {
  if (seconds === null || seconds === undefined) {
    return '–';
  }
  if (seconds < 1) {
    return `${Math.round(seconds * 1000)} ms`;
  }
  if (seconds < 10) {
    return `${seconds.toFixed(1)} s`;
  }
  return span(seconds);
}

/**
 * A duration in whole seconds, in at most two units.
 * @param {number} seconds not negative
 */
export function span(seconds) {
  const s = Math.floor(seconds);
  if (s < minute) {
    return `${s} s`;
  }
  if (s < hour) {
    return two(s, minute, 'min', 1, 's');
  }
  if (s < day) {
    return two(s, hour, 'h', minute, 'min');
  }
  return two(s, day, 'd', hour, 'h');
}

/**
 * @param {number} s
 * @param {number} large
 * @param {string} largeName
 * @param {number} small
 * @param {string} smallName
 */
function two(s, large, largeName, small, smallName) {
  const rest = Math.floor((s % large) / small);
  const head = `${Math.floor(s / large)} ${largeName}`;
  return rest === 0 ? head : `${head} ${rest} ${smallName}`;
}

/**
 * How long ago, in one unit: "now", "12 s ago", "3 min ago".
 * @param {number} ms
 */
export function age(ms) {
  const s = Math.floor(ms / 1000);
  if (s < 1) {
    return 'now';
  }
  return `${coarse(s)} ago`;
}

/**
 * A duration in its largest unit.
 * @param {number} seconds
 */
export function coarse(seconds) {
  const s = Math.floor(seconds);
  if (s < 2 * minute) {
    return `${s} s`;
  }
  if (s < 2 * hour) {
    return `${Math.floor(s / minute)} min`;
  }
  if (s < 2 * day) {
    return `${Math.floor(s / hour)} h`;
  }
  return `${Math.floor(s / day)} d`;
}

const dayNames = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const monthNames = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** A day in the reader's zone: "3 Jan". @param {Date} at */
export const dayOfMonth = (at) => `${at.getDate()} ${monthNames[at.getMonth()]}`;

/**
 * A time of the day in the reader's zone, with its day unless that is today: "04:09",
 * "04:09 yesterday", "02:15 on Tue", "02:15 on 3 Jan".
 * @param {string|number} instant
 * @param {number} now
 * @param {boolean} [seconds] whether to include seconds
 */
export function when(instant, now, seconds = false) {
  const [at, today] = [new Date(instant), new Date(now)];
  const clockTime = at.toTimeString().slice(0, seconds ? 8 : 5);
  // Days have 23 to 25 hours.
  const days = Math.round((new Date(at).setHours(12, 0, 0, 0) - new Date(today).setHours(12, 0, 0, 0)) / (1000 * day));
  if (Math.abs(days) <= 1) {
    return `${clockTime}${['yesterday', '', 'tomorrow'][days + 1]?.replace(/^(?=.)/, ' ')}`;
  }
  const date = `${dayOfMonth(at)}${at.getFullYear() === today.getFullYear() ? '' : ` ${at.getFullYear()}`}`;
  return `${clockTime} on ${Math.abs(days) < 7 ? dayNames[at.getDay()] : date}`;
}

/**
 * Two times that can be told apart: "02:00 on Fri to 02:00 today", "06:48:10 to 06:48:40". Equal times are named once.
 * @param {string} first
 * @param {string} last
 * @param {number} now
 */
export function between(first, last, now) {
  const hasSeconds = [first, last].some((at) => new Date(at).getSeconds() > 0);
  const [from, to] = [first, last].map((at) => when(at, now, hasSeconds));
  if (from === to) {
    return from;
  }
  const namesDay = (/** @type {string} */ text) => text.includes(' ');
  return `${from} to ${to}${namesDay(from) && !namesDay(to) ? ' today' : ''}`;
}

/**
 * A countdown: "due", "12 s", "4 min 03 s", "2 h 10 min".
 * @param {number} ms
 */
export function countdown(ms) {
  const s = Math.ceil(ms / 1000);
  return s <= 0 ? 'due' : `in ${span(s)}`;
}

/**
 * An instant in UTC: "2026-01-31 06:00:00 UTC".
 * @param {string|number|null|undefined} instant
 */
export function utc(instant) {
  if (instant === null || instant === undefined) {
    return '–';
  }
  const text = new Date(instant).toISOString();
  return `${text.slice(0, 10)} ${text.slice(11, 19)} UTC`;
}

/**
 * The date of an instant in a time zone: "2026-01-31". It is undefined if the browser does not know the zone.
 * @param {string} instant
 * @param {string} timeZone
 */
export function dateIn(instant, timeZone) {
  try {
    const text = new Date(instant).toLocaleDateString('en-US', {
      timeZone,
      year: 'numeric',
      month: '2-digit',
      day: '2-digit',
    });
    return text.replace(/(..).(..).(.+)/, '$3-$1-$2');
  } catch {
    return undefined;
  }
}

/**
 * The time of the day in the reader's zone, with its seconds: "06:00:00".
 * @param {string|number} instant
 */
export const time = (instant) => new Date(instant).toTimeString().slice(0, 8);

/**
 * The short form of a job-set id: the first 12 hex digits.
 * @param {string|null|undefined} id
 */
export function shortID(id) {
  return id ? id.replace(/^v\d+:/, '').slice(0, 12) : '–';
}

/**
 * A number of bytes.
 * @param {number} amount
 */
export function bytes(amount) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  let n = amount;
  while (n >= 1024 && unit < units.length - 1) {
    n /= 1024;
    unit++;
  }
  return `${n >= 100 || unit === 0 ? Math.round(n) : n.toFixed(1)} ${units[unit]}`;
}

/**
 * A count with its noun: "1 job", "3 jobs".
 * @param {number} n
 * @param {string} noun
 * @param {string} [plural]
 */
export function count(n, noun, plural) {
  return `${n.toLocaleString('en')} ${n === 1 ? noun : (plural ?? `${noun}s`)}`;
}

/**
 * Describes an exit code: "exit 1", "SIGTERM", "timed out".
 * @param {number|null|undefined} code
 */
export function exit(code) {
  if (code === null || code === undefined) {
    return 'no exit code';
  }
  if (code === -100) {
    return 'timed out';
  }
  if (code < 0) {
    return signals[-code] ?? `signal ${-code}`;
  }
  return `exit ${code}`;
}

/** @type {Record<number, string>} */
const signals = {
  1: 'SIGHUP',
  2: 'SIGINT',
  3: 'SIGQUIT',
  4: 'SIGILL',
  6: 'SIGABRT',
  7: 'SIGBUS',
  8: 'SIGFPE',
  9: 'SIGKILL',
  11: 'SIGSEGV',
  13: 'SIGPIPE',
  14: 'SIGALRM',
  15: 'SIGTERM',
};

/** A list of names, shortened: "a, b, c and 4 more". @param {string[]} names */
export const listed = (names) =>
  names.length > 4 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} more` : names.join(', ');

/** Quotes text as one word for a POSIX shell. @param {string} text */
export const shellWord = (text) => (/^[\w./@:=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** A job's command as it would be typed into a shell. @param {{command: string, argv?: string[]}} [job] */
export const commandText = (job) => job?.argv?.map(shellWord).join(' ') ?? job?.command ?? '';

/** @param {unknown} error */
export const errorText = (error) => (error instanceof Error ? error.message : String(error));

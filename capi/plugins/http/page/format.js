// Turns numbers and names into short texts.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const fine = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const time = new Intl.DateTimeFormat("en", { timeStyle: "medium", hourCycle: "h23" });

export const number = (value) => (value < 10 ? fine : value < 1e6 ? whole : short).format(value);
export const compact = (value) => short.format(value);
export const percent = (share) => `${whole.format(share * 100)}%`;
export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;
export const bytes = (count) => (count < 1e9 ? `${whole.format(count / 1e6)} MB` : `${fine.format(count / 1e9)} GB`);
export const clock = (ms) => (ms > 0 && ms < 8e15 ? time.format(ms) : "");

const day = new Intl.DateTimeFormat("en", { dateStyle: "medium" });

// Returns the time of day, after its date unless that is today.
export const moment = (ms) => (day.format(ms) === day.format(Date.now()) ? clock(ms) : `${day.format(ms)}, ${clock(ms)}`);

// Returns "5 s ago" or "in 3 min".
export function relative(ms, now) {
  const seconds = Math.abs(now - ms) / 1000;
  return seconds < 1 ? "now" : ms < now ? `${duration(seconds)} ago` : `in ${duration(seconds)}`;
}

// Unlike a duration, it has a decimal.
export const latency = (seconds) =>
  seconds >= 1 ? `${number(seconds)} s` : seconds >= 1e-3 ? `${number(seconds * 1e3)} ms` : seconds > 0 ? `${number(seconds * 1e6)} µs` : "0";

export function duration(seconds) {
  const units = [[172800, 86400, "d"], [7200, 3600, "h"], [120, 60, "min"], [1, 1, "s"], [1e-3, 1e-3, "ms"], [1e-6, 1e-6, "µs"]];
  const [, size, unit] = units.find(([from]) => seconds >= from) ?? [0, 1, "s"];
  return `${Math.floor(seconds / size + 1e-6)} ${unit}`;
}

// Returns "10.0.0.1:2552" for "motet.tcp://shop@10.0.0.1:2552".
export const host = (address) => address.slice(address.indexOf("@") + 1);

const LANGUAGES = new Map([["c", "C"], ["cpp", "C++"], ["c++", "C++"], ["python", "Python"], ["java", "Java"], ["go", "Go"]]);
export const language = (name) => LANGUAGES.get(name) ?? name;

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

export function duration(seconds) {
  const units = [[172800, 86400, "d"], [7200, 3600, "h"], [120, 60, "min"], [1, 1, "s"], [1e-3, 1e-3, "ms"], [1e-6, 1e-6, "µs"]];
  const [, size, unit] = units.find(([from]) => seconds >= from) ?? [0, 1, "s"];
  return `${Math.floor(seconds / size + 1e-6)} ${unit}`;
}

// Returns "10.0.0.1:2552" for "motet.tcp://shop@10.0.0.1:2552".
export const host = (address) => address.slice(address.indexOf("@") + 1);

const LANGUAGES = new Map([["c", "C"], ["cpp", "C++"], ["c++", "C++"], ["python", "Python"], ["java", "Java"], ["go", "Go"]]);
export const language = (name) => LANGUAGES.get(name) ?? name;

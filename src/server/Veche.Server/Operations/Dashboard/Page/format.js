// Numbers as people read them.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const two = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const three = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });

export const count = number => whole.format(number);
export const rough = number =>
  number < 10 ? two.format(number) : number < 100 ? three.format(number) : number < 10000 ? count(number) : short.format(number);
export const many = (number, one, more = `${one}s`) => `${count(number)} ${number === 1 ? one : more}`;

/** A number and its unit. */
export function bytesOf(number) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  let unit = 0;
  while (number >= 1000 && unit < units.length - 1) {
    number /= 1024;
    unit++;
  }
  return [three.format(number), units[unit]];
}

export const bytes = number => bytesOf(number).join(" ");

/** Milliseconds as a number and its unit. */
export function timeOf(ms) {
  if (ms >= 60000) return [three.format(ms / 60000), "min"];
  if (ms >= 1000) return [three.format(ms / 1000), "s"];
  return [ms >= 100 ? whole.format(ms) : ms >= 1 ? three.format(ms) : ms === 0 ? "0" : ms.toFixed(2), "ms"];
}

export const time = ms => timeOf(ms).join(" ");
export const at = ms => clock.format(ms);

export function ago(ms) {
  const minutes = Math.floor(ms / 60000);
  return minutes < 1 ? "just now" : `${minutes} min ago`;
}

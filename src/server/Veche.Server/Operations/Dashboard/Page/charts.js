// The last hour in pictures, all with the same axis of time and one cursor. Elections and alarms are marks in each of them.

/* global uPlot */

import { make, say, find } from "./dom.js";
import { at, bytes, rough, time } from "./format.js";
import { endedAt } from "./lag.js";

const perSecond = name => sample => sample[name] * 1000 / Math.max(1, sample.span_ms);
const inMs = (calls, name) => sample => sample[calls] > 0 ? sample[name] / 1000 : null;
const sum = values => values.reduce((total, value) => total + value, 0);
const most = values => Math.max(...values);

/** Each series: its name, what it takes from a sample, and what several members make together. */
const kinds = [
  { title: "Requests per second", show: rough, axis: rough, series: [["writes", perSecond("writes"), sum], ["reads", perSecond("reads"), sum]] },
  { title: "Write latency", isByPowers: true, several: "slowest member", show: time, axis: time, series: [["p50", inMs("writes", "write_p50_us"), most], ["p99", inMs("writes", "write_p99_us"), most]] },
  { title: "Read latency", isByPowers: true, several: "slowest member", show: time, axis: time, series: [["p50", inMs("reads", "read_p50_us"), most], ["p99", inMs("reads", "read_p99_us"), most]] },
  { title: "Replication lag", several: "slowest member", show: time, axis: time, isLag: true, series: [["lag", null, most]] },
  { title: "Leases and watches", show: rough, axis: rough, series: [["leases", sample => sample.leases, most], ["watches", sample => sample.watches, sum]] },
  { title: "Data in the quota", several: "largest member", show: bytes, axis: bytes, isOfBytes: true, series: [["data", sample => sample.data_bytes, most]] },
];

/** From microseconds to seconds in one picture: each line of the grid is ten times the one below. */
const byPowers = {
  distr: 3,
  range: (_, low, high) => low === null ? [0.1, 10] : [10 ** Math.floor(Math.log10(low)), 10 ** Math.ceil(Math.log10(high * 1.01))],
};

const colours = ["--one", "--two"];
const colourOf = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

/** Where a follower was behind: its last applied entry, looked up in what the leader had committed. */
function lagAlong(history, times, member) {
  const { leader } = history;
  if (!leader?.now || leader === member) return null;
  const points = leader.samples.map(sample => [sample.at_ms + leader.clockOffMs, sample.committed]);
  let end = 0;
  const sampled = history.along(times, member, sample => {
    const moment = sample.at_ms + member.clockOffMs;
    while (end < points.length && points[end][0] <= moment) end++;
    if (end === 0) return null;
    const [newest, committed] = points[end - 1];
    return sample.applied >= committed ? 0 : newest - endedAt(points.slice(Math.max(0, end - 60), end), sample.applied);
  });

  // A member that is cut off sends no samples. On its own page, the leader tells for how long that member has lacked an entry.
  if (!member.view.lag) return sampled;
  const toldMs = Number(member.view.lag.seconds ?? 0) * 1000;
  return sampled.map((ms, i) => {
    const then = i === times.length - 1 ? toldMs : toldMs - (history.nowMs - times[i]);
    return then > (ms ?? 0) ? then : ms;
  });
}

function merge(lines, several) {
  const present = lines.filter(line => line !== null);
  if (present.length === 0) return [];
  return present[0].map((_, i) => {
    const values = present.map(line => line[i]).filter(value => value !== null);
    return values.length > 0 ? several(values) : null;
  });
}

class Chart {
  constructor(kind, owner) {
    this.kind = kind;
    this.owner = owner;
    this.note = make("span", { class: "muted" });
    this.values = kind.series.map(() => make("b"));
    this.markers = kind.series.map(() => make("i"));
    this.plotted = make("div", { class: "plot" });
    this.element = make("figure", { class: "panel chart" },
      make("figcaption", { class: "head" }, make("h3", {}, kind.title), this.note,
        make("span", { class: "legend" }, ...kind.series.map(([name], i) => make("span", {}, this.markers[i], `${name} `, this.values[i])))),
      this.plotted);
  }

  /** Also when the colours of the page have changed. */
  build() {
    this.plot?.destroy();
    const [line, muted] = [colourOf("--line"), colourOf("--muted")];
    const axis = { stroke: muted, font: "11px system-ui, sans-serif", grid: { stroke: line, width: 1 }, ticks: { show: false } };
    this.markers.forEach((marker, i) => { marker.style.background = colourOf(colours[i]); });
    this.plot = new uPlot({
      width: this.width, height: 168, padding: [8, 18, 0, 0],
      cursor: { sync: { key: "hour" }, y: false, drag: { x: false, y: false }, points: { size: 6 } },
      legend: { show: false },
      scales: { x: { time: true }, y: this.kind.isByPowers ? byPowers : { range: (_, low, high) => [0, high > 0 ? high * 1.1 : 1] } },
      axes: [
        { ...axis, size: 26, space: 48, values: (_, moments) => moments.map(moment => at(moment * 1000).slice(0, moment % 60 ? 8 : 5)) },
        { ...axis, size: 62, space: 34, splits: this.kind.isOfBytes ? splitsOfBytes : this.kind.isByPowers ? splitsOfPowers : undefined, filter: (_, splits) => splits, values: (_, values) => values.map(value => value === 0 ? "0" : this.kind.axis(value)) },
      ],
      series: [{}, ...this.kind.series.map((_, i) => ({
        stroke: colourOf(colours[i]), width: 1.5, points: { show: false },
        fill: i === 0 ? `${colourOf(colours[0])}18` : undefined,
      }))],
      hooks: { draw: [plot => this.owner.drawMarks(plot)], setCursor: [() => this.tell()] },
    }, this.data, this.plotted);
  }

  get width() { return Math.max(200, this.plotted.clientWidth); }

  show(history, times, members) {
    const lines = this.kind.series.map(([, value, several]) =>
      merge(members.map(member => this.kind.isLag ? lagAlong(history, times, member) : history.along(times, member, value)), several));
    this.data = [times.map(moment => moment / 1000), ...lines.map(line => line.length > 0 ? line : times.map(() => null))];
    const isPartial = this.kind.isLag && members.some(member => !member.now && !member.view.lag);
    say(this.note, members.length > 1 ? `${this.kind.several ?? ""}${isPartial ? " that answers" : ""}` : "");
    if (this.plot) this.plot.setData(this.data);
    else this.build();
    this.tell();
  }

  /** What is under the cursor, or of the newest moment. */
  tell() {
    const under = this.plot?.cursor.idx;
    say(find("#moment"), under === null || under === undefined ? "" : at(this.data[0][under] * 1000));
    this.values.forEach((element, i) => {
      const line = this.data[i + 1];
      const value = under !== null && under !== undefined ? line[under] : line.at(-1);
      say(element, value === null || value === undefined ? "–" : this.kind.show(value));
    });
  }
}

/** Each power of ten, or every other where there are many. */
function splitsOfPowers(plot, axis, low, high) {
  const [from, to] = [Math.round(Math.log10(low)), Math.round(Math.log10(high))];
  const step = to - from > 3 ? 2 : 1;
  return Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, i) => 10 ** (from + i * step));
}

/** Whole steps in the units in which bytes are told. */
function splitsOfBytes(plot, axis, low, high) {
  const wanted = high / 4;
  const unit = 1024 ** Math.floor(Math.log(Math.max(1, wanted)) / Math.log(1024));
  const step = 2 ** Math.ceil(Math.log2(wanted / unit)) * unit;
  return Array.from({ length: Math.floor(high / step) + 1 }, (_, i) => i * step);
}

export class Charts {
  marks = [];

  constructor() {
    this.charts = kinds.map(kind => new Chart(kind, this));
    find("#charts").append(...this.charts.map(chart => chart.element));
    new ResizeObserver(() => this.charts.forEach(chart => chart.plot?.setSize({ width: chart.width, height: 168 }))).observe(find("#charts"));
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.charts.forEach(chart => chart.plot && chart.build()));
  }

  show(history, whose) {
    const { times } = history;
    const all = [...history.members.values()];
    const members = whose ? all.filter(member => member.id === whose) : all;
    const along = (several, value) => merge(all.map(member => history.along(times, member, value)), several);
    const elections = along(most, sample => sample.elections);
    const alarms = along(most, sample => sample.alarms);
    const begins = (line, i) => line[i] > 0 && !(line[i - 1] > 0);
    this.marks = times.flatMap((moment, i) => [
      ...begins(elections, i) ? [["--four", moment / 1000]] : [],
      ...begins(alarms, i) ? [["--bad", moment / 1000]] : [],
    ]);
    for (const chart of this.charts) chart.show(history, times, members);
  }

  drawMarks(plot) {
    const { ctx, bbox } = plot;
    ctx.save();
    ctx.lineWidth = devicePixelRatio * 1.5;
    for (const [colour, moment] of this.marks) {
      const x = plot.valToPos(moment, "x", true);
      if (x < bbox.left || x > bbox.left + bbox.width) continue;
      ctx.strokeStyle = colourOf(colour);
      ctx.setLineDash(colour === "--four" ? [4 * devicePixelRatio, 4 * devicePixelRatio] : []);
      ctx.beginPath();
      ctx.moveTo(x, bbox.top);
      ctx.lineTo(x, bbox.top + bbox.height);
      ctx.stroke();
    }
    ctx.restore();
  }
}

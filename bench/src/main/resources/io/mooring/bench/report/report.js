"use strict";
// Draws the curves from the data in the page, again when the colours or the width change.
const data = JSON.parse(document.getElementById("data").textContent);
const charts = [];

function colour(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim();
}

// For each unit: the factor between its suffixes, and these.
const UNITS = {
  PER_SECOND: [1000, "", "k", "M"],
  COUNT: [1000, "", "k", "M"],
  PERCENT: [1, "%"],
  MICROSECONDS: [1000, " µs", " ms", " s"],
  BYTES: [1024, " B", " KiB", " MiB", " GiB"],
};

function short(value, unit) {
  const [factor, ...suffixes] = UNITS[unit];
  const power = Math.max(0, suffixes.findLastIndex((_, i) => value >= factor ** i));
  return Number((value / factor ** power).toPrecision(3)) + suffixes[power];
}

function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

// One of the timelines of a section, or its warm-up.
function timeCurves(section, timeline) {
  const { steps, unit } = timeline ? section.timelines[timeline] : { steps: section.warmUp, unit: "PER_SECOND" };
  const curves = Object.values(steps);
  const points = Math.max(...curves.map((curve) => curve.length));
  const x = Array.from({ length: points }, (_, i) => ((i + 1) * section.stepMs) / 1000);
  const lines = curves.map((curve) => x.map((_, i) => curve[i] ?? null));
  return { x, lines, unit, marked: false, xAxis: { values: (_, ticks) => ticks.map((tick) => tick + " s") } };
}

// The steps stand at equal distances, whatever their values.
function growthCurves(growth, title) {
  const metrics = growth.sections.map((section) => section.metrics.find((metric) => metric.title === title));
  const x = growth.steps.map((_, i) => i);
  const first = metrics.find(Boolean);
  // A target that has failed, or an interrupted step, leaves a gap.
  const lines = Object.keys(first.rounds).map((name) => metrics.map((metric) => (metric?.rounds[name] ? median(metric.rounds[name]) : null)));
  const xAxis = { splits: () => x, values: () => growth.steps.map((step) => short(step, "COUNT")) };
  return { x, lines, unit: first.unit, marked: true, xAxis };
}

function draw(box) {
  const { section, timeline, growth, metric } = box.dataset;
  const { x, lines, unit, marked, xAxis } = growth ? growthCurves(data.growth[growth], metric) : timeCurves(data.sections[section], timeline);
  const axis = { stroke: colour("--soft"), grid: { stroke: colour("--line"), width: 1 }, ticks: { show: false }, font: "12px system-ui, sans-serif" };
  const dots = box.previousElementSibling.querySelectorAll(".dot");
  const series = lines.map((_, i) => ({
    stroke: getComputedStyle(dots[i]).backgroundColor,
    width: 2,
    points: { show: marked },
  }));
  box.replaceChildren();
  return new uPlot(
    {
      width: box.clientWidth,
      height: box.clientHeight,
      legend: { show: false },
      cursor: { show: false },
      scales: { x: { time: false }, y: { range: (_, low, high) => [0, high * 1.08] } },
      axes: [
        { ...axis, size: 28, ...xAxis },
        { ...axis, size: 64, values: (_, ticks) => ticks.map((tick) => short(tick, unit)) },
      ],
      series: [{}, ...series],
    },
    [x, ...lines],
    box,
  );
}

function drawAll() {
  charts.splice(0).forEach((chart) => chart.destroy());
  document.querySelectorAll(".chart").forEach((box) => charts.push(draw(box)));
}

drawAll();
addEventListener("resize", drawAll);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", drawAll);

const raw = document.getElementById("raw");
raw.href = URL.createObjectURL(new Blob([document.getElementById("data").textContent], { type: "application/json" }));

// A figure of the cluster, with a chart of its last minutes in which the nodes are stacked, or which has some lines.
import { Component, createRef } from "./libraries/preact/preact.mjs";
import { clock, compact } from "./format.js";
import { COLORS } from "./model.js";
import { html } from "./parts.js";

const HEIGHT = 96;
const SHORTEST_SECONDS = 30;

// uPlot calls these at each drawing, so a chart follows a change between light and dark.
const color = (name, opacity = "") => () => getComputedStyle(document.documentElement).getPropertyValue(name).trim() + opacity;
const layers = Array.from({ length: COLORS }, (_, layer) => layer);
const total = (values) => values.reduce((a, b) => a + b, 0);

const line = (_, index) => ({ width: 1.5, stroke: color(index === 0 ? "--accent" : "--muted"), points: { show: false } });
const area = (layer) => ({ width: 0, fill: color(`--color-${layer}`, "c0"), points: { show: false } });

function options({ least, lines, tick = compact }, onPoint) {
  const axis = { stroke: color("--muted"), font: `10px ${color("--sans")()}`, ticks: { show: false } };
  return {
    width: 0, height: HEIGHT, padding: [6, 0, 0, 0], legend: { show: false },
    cursor: { y: false, points: { show: false }, drag: { x: false } },
    scales: {
      x: { range: (_, first, last) => [Math.min(first, last - SHORTEST_SECONDS), last] },
      y: { range: (_, low, high) => [0, Math.max(high * 1.15, least)] },
    },
    axes: [
      { ...axis, size: 18, gap: 4, space: 80, incrs: [15, 30, 60, 120, 300], grid: { show: false }, values: (_, times) => times.map((time) => clock(time * 1000)) },
      { ...axis, size: lines ? 48 : 36, gap: 4, space: 26, grid: { stroke: color("--line"), width: 1 }, values: (_, values) => values.map(tick) },
    ],
    series: [{}, ...(lines ? lines.map(line) : layers.map(area))],
    bands: lines ? [] : layers.slice(1).map((layer) => ({ series: [layer + 1, layer] })),
    hooks: { setCursor: [(plot) => onPoint(plot.cursor.idx)] },
  };
}

// field: of the samples in the history. least: the lowest top of the scale. lines: the names of the values of a field
// that is not one of each node.
export class Chart extends Component {
  box = createRef();

  componentDidMount() {
    const onPoint = (index) => index !== this.state.index && this.setState({ index });
    this.plot = new uPlot(options(this.props, onPoint), this.data(), this.box.current);
    this.observer = new ResizeObserver(([box]) => this.plot.setSize({ width: box.contentRect.width, height: HEIGHT }));
    this.observer.observe(this.box.current);
  }

  componentDidUpdate(before) {
    if (before.history !== this.props.history) this.plot.setData(this.data());
  }

  componentWillUnmount() {
    this.observer.disconnect();
    this.plot.destroy();
  }

  data() {
    const { history, field, lines } = this.props;
    const alone = (_, index) => history.map((sample) => sample[field]?.[index] ?? null);
    const stacked = (layer) => history.map((sample) => (sample[field] ? total(sample[field].slice(0, layer + 1)) : null));
    return [history.map((sample) => sample.time), ...(lines ? lines.map(alone) : layers.map(stacked))];
  }

  render({ title, history, field, format, lines, tone }, { index }) {
    const pointed = history[index];
    const values = (pointed ?? history.at(-1))[field];
    const figure = !values ? "–" : lines ? lines.map((name, at) => html`<span>${format(values[at])} <small>${name}</small></span>`) : format(total(values));
    return html`
      <figure id=${field} class="card chart">
        <figcaption>
          <span>${title}</span><time>${pointed && clock(pointed.time * 1000)}</time><b class=${values && total(values) > 0 ? tone : ""}>${figure}</b>
        </figcaption>
        <div ref=${this.box} aria-hidden="true" />
      </figure>`;
  }
}

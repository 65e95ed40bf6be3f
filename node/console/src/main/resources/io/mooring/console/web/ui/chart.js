import { html, nothing } from 'lit';
import { Element } from '../lib/element.js';
import { clock, compact } from '../lib/format.js';

/** @typedef {{label: string, values: (number | null)[]}} Series null is a gap */

const HEIGHT = 196;
const MIN_SECONDS = 30;

/** Up to four curves over time. The legend has their newest values, or those under the pointer. */
class Chart extends Element {
  static properties = {
    label: {},
    times: { attribute: false },
    series: { attribute: false },
    format: { attribute: false },
    pointed: { state: true },
  };

  /** @type {import('uplot') | undefined} */
  #plot;

  constructor() {
    super();
    this.label = '';
    /** @type {number[]} seconds since 1970, ascending */
    this.times = [];
    /** @type {Series[]} */
    this.series = [];
    /** @type {(value: number) => string} */
    this.format = compact;
    /** @type {number | null} */
    this.pointed = null;
  }

  connectedCallback() {
    super.connectedCallback();
    const resizes = new ResizeObserver(() => this.#plot?.setSize({ width: this.clientWidth, height: HEIGHT }));
    resizes.observe(this);
    this.signal.addEventListener('abort', () => {
      resizes.disconnect();
      this.#discard();
    });
    // A canvas does not follow the style sheets.
    addEventListener('themechange', () => this.#plot?.redraw(false, true), { signal: this.signal });
  }

  render() {
    const index = this.pointed ?? this.times.length - 1;
    return html`<div class="legend">
        ${this.series.map(({ label, values }, i) => {
          const value = values[index] ?? null;
          return html`<span>
            <i .style=${`background: var(--series-${i + 1})`}></i>${label}
            <b class="num">${value === null ? '–' : this.format(value)}</b>
          </span>`;
        })}
        ${this.pointed === null || index >= this.times.length
          ? nothing
          : html`<span class="when num">${clock(this.times[index] * 1000)}</span>`}
      </div>
      <div class="plot" role="img" aria-label=${this.label}></div>
      ${this.times.length < 2 ? html`<div class="waiting">Collecting data…</div>` : nothing}`;
  }

  /** @param {import('lit').PropertyValues} changed */
  updated(changed) {
    if (this.times.length < 2 || this.#plot?.series.length !== this.series.length + 1) {
      this.#discard();
    }
    if (this.times.length >= 2 && this.isConnected && (changed.has('times') || changed.has('series'))) {
      /** @type {import('uplot').AlignedData} */
      const data = [
        this.times,
        // A curve that never leaves zero would only hide the axis, and the others where they touch it.
        ...this.series.map(({ values }) => (values.some(Boolean) ? values : values.map(() => null))),
      ];
      if (this.#plot) {
        this.#plot.setData(data);
      } else {
        this.#plot = new uPlot(this.#options(), data, /** @type {HTMLElement} */ (this.querySelector('.plot')));
      }
    }
  }

  #discard() {
    this.#plot?.destroy();
    this.#plot = undefined;
  }

  /** @returns {import('uplot').Options} */
  #options() {
    const axis = {
      stroke: () => this.#colour('--muted'),
      font: `11px ${getComputedStyle(this).fontFamily}`,
      ticks: { show: false },
    };
    return {
      width: this.clientWidth,
      height: HEIGHT,
      padding: [8, 4, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
      hooks: { setCursor: [(plot) => (this.pointed = plot.cursor.idx ?? null)] },
      scales: {
        x: { range: (_, min, max) => [Math.min(min, max - MIN_SECONDS), max] },
        y: { range: (_, __, max) => [0, max > 0 ? max * 1.15 : 1] },
      },
      axes: [
        {
          ...axis,
          size: 24,
          space: 90,
          grid: { show: false },
          values: (plot, ticks) =>
            ticks.map((at) => (plot.valToPos(at, 'x') > plot.bbox.width / devicePixelRatio - 22 ? '' : clock(at * 1000))),
        },
        {
          ...axis,
          size: 56,
          space: 34,
          grid: { stroke: () => this.#colour('--line'), width: 1 },
          values: (_, ticks) => ticks.map((value) => this.format(value)),
        },
      ],
      series: [
        {},
        ...this.series.map((_, i) => ({
          width: 1.75,
          stroke: () => this.#colour(`--series-${i + 1}`),
          fill: () => this.#colour(`--series-${i + 1}`).replace(')', ', 0.06)'),
          points: { show: false },
        })),
      ],
    };
  }

  /**
   * Returns a token as rgb(...) in the present theme, which only a property can tell.
   *
   * @param {string} token
   */
  #colour(token) {
    this.style.outlineColor = `var(${token})`;
    return getComputedStyle(this).outlineColor;
  }
}

customElements.define('mc-chart', Chart);

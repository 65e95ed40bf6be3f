import { html } from 'lit';

/**
 * @param {number} x
 * @param {number} y
 * @param {number} r
 */
const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

/** Strokes on a grid of 24 by 24. */
const PATHS = {
  overview: 'M3 12h4l3-7 4 14 3-7h4',
  services: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  key: `${circle(8, 16, 4)}M11 13l9-9M16.5 7.5l3 3M13.8 10.2l2 2`,
  lease: `${circle(12, 13.5, 7.5)}M12 13.5l3-3M9.5 2.5h5`,
  cluster: `${circle(12, 5.5, 2.5)}${circle(5, 18, 2.5)}${circle(19, 18, 2.5)}M10.7 7.8l-4.4 8M13.3 7.8l4.4 8M7.5 18h9`,
  search: `${circle(11, 11, 6.5)}M16 16l4.5 4.5`,
  plus: 'M12 5v14M5 12h14',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5',
  edit: 'M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5',
  check: 'M5 12.5l4.5 4.5L19 7.5',
  close: 'M6 6l12 12M18 6L6 18',
  warning: 'M12 3.5L21.5 20h-19zM12 10v4.5M12 17.2v.1',
  info: `${circle(12, 12, 9)}M12 11v5.5M12 7.7v.1`,
  lock: 'M5 11h14v9.5H5zM8 11V8a4 4 0 0 1 8 0v3',
  clock: `${circle(12, 12, 9)}M12 7v5l3.5 2`,
  copy: 'M9 9h11v11H9zM15 5V4H4v11h1',
  download: 'M12 4v11M7.5 11l4.5 4.5 4.5-4.5M4.5 20h15',
  refresh: 'M19.5 14.5a8 8 0 1 1-.8-6.8M19.5 3.5v4.7h-4.7',
  'chevron-right': 'M9.5 6l6 6-6 6',
  'chevron-down': 'M6 9.5l6 6 6-6',
  folder: 'M3.5 5.5h6l2 2.5h9v11h-17z',
  file: 'M6 3.5h8l4 4v13H6zM13.5 3.5V8H18',
  crown: 'M3.5 7.5L8 12l4-7 4 7 4.5-4.5L19 18H5z',
  user: `${circle(12, 8, 3.8)}M4.5 20.5a7.5 6 0 0 1 15 0`,
  history: 'M4.5 14.5a8 8 0 1 0 .8-6.8M4.5 3.5v4.7h4.7M12 8.5v4l2.8 1.6',
  pause: 'M8.5 5.5v13M15.5 5.5v13',
  play: 'M7.5 5l11 7-11 7z',
  'arrow-right': 'M5 12h14M13.5 6.5L19 12l-5.5 5.5',
  'arrow-up': 'M12 19V5M6.5 10.5L12 5l5.5 5.5',
  'arrow-down': 'M12 5v14M6.5 13.5L12 19l5.5-5.5',
  shield: 'M12 3l7.5 3v5.5c0 4.5-3 7.7-7.5 9.5-4.5-1.8-7.5-5-7.5-9.5V6z',
  sun: `${circle(12, 12, 4)}M12 2.5V4M12 20v1.5M2.5 12H4M20 12h1.5M5.3 5.3l1 1M17.7 17.7l1 1M5.3 18.7l1-1M17.7 6.3l1-1`,
  moon: 'M20 14.5A8.5 8.5 0 1 1 9.5 4 7 7 0 0 0 20 14.5z',
  exit: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
};

/** @typedef {keyof typeof PATHS} IconName */

/**
 * An icon in the colour of its text. Screen readers skip it, so a text must say the same.
 *
 * @param {IconName} name
 */
export function icon(name) {
  return html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${PATHS[name]}></path></svg>`;
}

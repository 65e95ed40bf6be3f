import { html, nothing } from 'lit';
import { count, latency, size } from '../../lib/format.js';
import { card } from '../../ui/parts.js';
import { answering, mean } from './model.js';

/** @import { Cluster, UpMember } from './model.js' */

/**
 * @typedef {object} Figure
 * @property {string} title
 * @property {string} hint
 * @property {(member: UpMember) => number | undefined} value
 * @property {(value: number) => string} format
 */

/** @param {{counts: number[], seconds: number}} requests */
function meanOf({ counts, seconds }) {
  return mean({ count: counts.reduce((sum, more) => sum + more, 0), seconds });
}

/** Figures above this share of the largest one count as equal. */
const SIMILAR = 0.8;

/** @type {[string, Figure[]][]} */
const GROUPS = [
  [
    'Space',
    [
      { title: 'Keys', hint: 'Not deleted', value: (m) => m.keys, format: count },
      { title: 'Data', hint: 'Keys and values, with history', value: (m) => m.dataSize, format: size },
      { title: 'Allocated', hint: 'On disk; for memory, on the heap', value: (m) => m.dbSize, format: size },
      { title: 'In use', hint: 'The rest is free for reuse', value: (m) => m.dbSizeInUse, format: size },
      { title: 'Heap', hint: 'Caches and unwritten data', value: (m) => m.engineHeap, format: size },
      { title: 'Limit', hint: 'The quota, or what the disk permits', value: (m) => m.quota, format: size },
      { title: 'Disk free', hint: 'Other files count, too', value: (m) => m.diskFree, format: size },
    ],
  ],
  [
    'Mean time since the start',
    [
      { title: 'Read', hint: 'Of its own clients', value: (m) => meanOf(m.traffic.reads), format: latency },
      { title: 'Write', hint: 'Of its own clients', value: (m) => meanOf(m.traffic.writes), format: latency },
      { title: 'Log sync', hint: 'Every write waits for it', value: (m) => mean(m.logSyncs), format: latency },
      { title: 'Engine commit', hint: 'In the background', value: (m) => mean(m.engineWrites), format: latency },
    ],
  ],
  [
    'Background work',
    [
      { title: 'Backlog', hint: 'Applied, not yet written', value: (m) => m.backlogSize, format: size },
      { title: 'Compacted', hint: 'Versions removed since the start', value: (m) => m.removedVersions, format: count },
    ],
  ],
];

/**
 * The figures of the engines, one column for each member.
 *
 * @param {Cluster} cluster
 * @param {string} selected
 */
export function enginesCard(cluster, selected) {
  const members = answering(cluster);
  const absent = cluster.members.filter((member) => member.state !== 'up');
  const hint = absent.length
    ? `No figures from ${absent.map((member) => member.name || member.id).join(', ')}`
    : 'Bars compare the members where they differ';
  return card(
    { title: 'Engines side by side', hint, flush: true },
    html`<div class="table engines" role="group" aria-label="Figures of the engines" tabindex="0">
      <table>
        <thead>
          <tr>
            <th scope="col"><span class="sr-only">Figure</span></th>
            ${members.map(
              (member) =>
                html`<th scope="col" class=${member.id === selected ? 'selected' : ''}>
                  <span class="engine-name">${member.engine}</span>
                  <span class="muted">${member.name}</span>
                </th>`,
            )}
          </tr>
        </thead>
        ${GROUPS.map(
          ([title, figures]) =>
            html`<tbody>
              <tr class="group">
                <th scope="rowgroup" colspan=${members.length + 1}>${title}</th>
              </tr>
              ${figures.map((figure) => row(figure, members))}
            </tbody>`,
        )}
      </table>
    </div>`,
  );
}

/**
 * @param {Figure} figure
 * @param {UpMember[]} members
 */
function row(figure, members) {
  const values = members.map(figure.value);
  const largest = Math.max(...values.map((value) => value ?? 0));
  // Bars of equal figures would all be full, and look like a limit that is reached.
  const differ = values.some((value) => value !== undefined && value < SIMILAR * largest);
  return html`<tr>
    <th scope="row">${figure.title} <span class="muted">${figure.hint}</span></th>
    ${values.map((value) =>
      value === undefined
        ? html`<td><div class="figure muted"><span class="num">–</span></div></td>`
        : html`<td>
            <div class="figure">
              <span class="num">${figure.format(value)}</span>
              ${differ
                ? html`<span class="meter tone-accent" aria-hidden="true"
                    ><span .style=${`width:${(100 * value) / largest}%`}></span
                  ></span>`
                : nothing}
            </div>
          </td>`,
    )}
  </tr>`;
}

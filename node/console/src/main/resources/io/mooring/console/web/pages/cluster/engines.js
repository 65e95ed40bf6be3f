import { html, nothing } from 'lit';
import { size } from '../../lib/format.js';
import { card } from '../../ui/parts.js';
import { answering } from './model.js';

/** @import { Cluster, UpMember } from './model.js' */

/**
 * @typedef {object} Figure
 * @property {string} title
 * @property {string} hint
 * @property {(member: UpMember) => number} value In bytes.
 */

/** Figures above this share of the largest one count as equal. */
const SIMILAR = 0.8;

/**
 * All members apply the same writes, so these figures differ by the engine. Times would not: they
 * depend on a member's clients, its role and its disk.
 *
 * @type {Figure[]}
 */
const FIGURES = [
  { title: 'Disk usage', hint: 'Excluding the Raft log', value: (m) => m.engineFiles },
  { title: 'In use', hint: 'Excluding reusable free space', value: (m) => m.engineFilesInUse },
  { title: 'Heap', hint: 'Data and caches in the JVM', value: (m) => m.engineHeap },
  { title: 'Backlog', hint: 'Applied, not yet written', value: (m) => m.backlogSize },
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
    ? `No metrics from ${absent.map((member) => member.name || member.id).join(', ')}`
    : 'Resource usage for the same data. To compare performance, run mooring bench';
  return card(
    { title: 'Storage engines', hint, flush: true },
    html`<div class="table engines" role="group" aria-label="Storage engine metrics" tabindex="0">
      <table>
        <thead>
          <tr>
            <th scope="col"><span class="sr-only">Metric</span></th>
            ${members.map(
              (member) =>
                html`<th scope="col" class=${member.id === selected ? 'selected' : ''}>
                  <span class="engine-name">${member.engine}</span>
                  <span class="muted">${member.name}</span>
                </th>`,
            )}
          </tr>
        </thead>
        <tbody>
          ${FIGURES.map((figure) => row(figure, members))}
        </tbody>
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
  const largest = Math.max(...values);
  // Bars of equal figures would all be full, and look like a limit that is reached.
  const differ = values.some((value) => value < SIMILAR * largest);
  return html`<tr>
    <th scope="row">${figure.title} <span class="muted">${figure.hint}</span></th>
    ${values.map(
      (value) =>
        html`<td>
          <div class="figure">
            <span class="num">${size(value)}</span>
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

import { html, nothing } from 'lit';
import { post, rpc } from '../../lib/api.js';
import { size } from '../../lib/format.js';
import { session } from '../../lib/session.js';
import { notice } from '../../ui/parts.js';
import { warning, write } from '../../ui/write.js';
import { answering } from './model.js';

/** @import { Cluster, Member } from './model.js' */

/** Long enough for an election. */
const READ_TIMEOUT_MS = 5000;

/**
 * Asks, and then makes a member the leader.
 *
 * @param {Cluster} cluster
 * @param {Member} member
 */
export async function moveLeader(cluster, member) {
  const leader = cluster.members.find((each) => each.leader);
  await write('Could not transfer leadership', () => ({
    question: {
      title: `Make ${member.name} the leader?`,
      body: html`${leader?.name ?? 'The leader'} will transfer leadership once ${member.name} has
      caught up. Writes pause during the transfer, and clients may have to retry those in flight.`,
      action: 'Transfer leadership',
    },
    send: async () => {
      await post('leader', { to: member.id });
      return `${member.name} is now the leader`;
    },
  }));
}

/** A linearizable read makes the member catch up, and proves that it has. */
async function isUpToDate() {
  if (!session.member?.hasLeader) return false;
  const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
  return rpc('kv/range', { key: btoa('\0'), count_only: true }, { signal }).then(
    () => true,
    () => false,
  );
}

/**
 * Asks, and then lets the browser download a backup. It follows a link, and so writes the file to
 * its disk while it arrives.
 *
 * @param {Cluster} cluster
 */
export function downloadBackup(cluster) {
  const self = answering(cluster).find((member) => member.self);
  const name = self?.name ?? 'this member';
  const stale = `No leader confirmed that ${name} is up to date, so recent writes may be missing.`;
  return write('Could not start the backup', async () => {
    let upToDate = await isUpToDate();
    let ticket = '';
    const body = html`<div class="stack">
      ${upToDate ? nothing : notice('warn', 'The backup may be stale', stale)}
      <p>
        The backup contains the keys and their
        history${self ? ` (${size(self.dataSize)} of data)` : ''}, leases, and users with their
        password hashes, as stored on ${name}. It is not encrypted. To restore it, run:
      </p>
      <pre class="code" tabindex="0">mooring snapshot restore FILE --data-dir DIR</pre>
    </div>`;
    return {
      question: { title: 'Download a backup?', body, action: 'Download' },
      check: async () => {
        upToDate = await isUpToDate(); // the dialog may have been open for a long time
        ({ ticket } = await post('backup/ticket', {}));
      },
      send: async () => {
        const link = document.createElement('a');
        link.href = `api/backup?${new URLSearchParams({ ticket })}`;
        link.download = '';
        link.click();
        return upToDate
          ? 'Backup download started'
          : warning(`The download started, but the backup may be stale. ${stale}`);
      },
    };
  });
}

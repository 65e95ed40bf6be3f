import { html } from 'lit';
import { explain, post } from '../../lib/api.js';
import { size } from '../../lib/format.js';
import { confirm } from '../../ui/dialog.js';
import { toast } from '../../ui/toast.js';
import { answering } from './model.js';

/** @import { Cluster, Member } from './model.js' */

/**
 * Asks, and then makes a member the leader.
 *
 * @param {Cluster} cluster
 * @param {Member} member
 * @param {() => void} onConfirmed
 */
export async function moveLeader(cluster, member, onConfirmed) {
  const leader = cluster.members.find((each) => each.leader);
  if (leader?.state === 'older') {
    await confirm({
      title: `${leader.name} runs an older release`,
      body: html`<div class="stack"><p>To transfer leadership, send the request directly to the leader:</p>
        <pre class="code" tabindex="0">mooring move-leader ${member.id} --endpoints ${leader.clientUrls[0]}</pre></div>`,
      action: 'OK',
    });
    return;
  }
  const confirmed = await confirm({
    title: `Make ${member.name} the leader?`,
    body: html`<p>
      ${leader?.name ?? 'The leader'} will transfer leadership once ${member.name} has caught up. Writes pause
      during the transfer, and clients may have to retry those in flight.
    </p>`,
    action: 'Transfer leadership',
  });
  if (!confirmed) {
    return;
  }
  onConfirmed();
  try {
    await post('leader', { to: member.id });
    toast(`${member.name} is now the leader`, 'ok');
  } catch (error) {
    toast(`Could not confirm the leadership transfer. ${explain(error)}`, 'bad');
  }
}

/**
 * Asks, and then lets the browser download a backup. It follows a link, and so writes the file to
 * its disk while it arrives.
 *
 * @param {Cluster} cluster
 */
export async function downloadBackup(cluster) {
  const self = answering(cluster).find((member) => member.self);
  const confirmed = await confirm({
    title: 'Download a backup?',
    body: html`<div class="stack"><p>
        The backup contains all keys and their history${self ? ` (${size(self.dataSize)} of data)` : ''},
        leases, and users with their password hashes, as stored on ${self?.name ?? 'this member'}.
        It is not encrypted. To restore it, run:
      </p>
      <pre class="code" tabindex="0">mooring snapshot restore FILE --data-dir DIR</pre></div>`,
    action: 'Download',
  });
  if (!confirmed) {
    return;
  }
  try {
    const { ticket } = await post('backup/ticket', {});
    const link = document.createElement('a');
    link.href = `api/backup?${new URLSearchParams({ ticket })}`;
    link.download = '';
    link.click();
    toast('Backup download started', 'ok');
  } catch (error) {
    toast(`Could not start the backup. ${explain(error)}`, 'bad');
  }
}

/**
 * Applies large deletes in the background. Deleting a very large number of keys is one revision and
 * one engine commit, which takes seconds, and later entries must not wait for it.
 *
 * <p>During that time there are two state machines. The apply thread continues with a
 * <em>preview</em>: a copy of the state machine on top of a {@link
 * io.mooring.machine.mvcc.RangeTombstoneEngine}, which immediately shows the keys as deleted. The
 * real state machine and its engine move to the delete thread. There the real state machine applies
 * the delete, followed by every entry that the preview has applied in the meantime, including other
 * large deletes, until it has caught up.
 *
 * <pre>
 *   apply thread    machine ─┬─ preview: delete, 9, 10, 11, 12, 13 ──────────────┬─ machine: 14 …
 *   delete thread            └─ machine: delete ............... 9, 10, 11 │ 12, 13 ┘
 * </pre>
 *
 * <p>The state machine is deterministic, so clients cannot tell which of the two responded, and
 * members need not agree on which deletes are large. Only the real state machine stores anything or
 * maintains the state hash.
 *
 * <p>Start with {@link io.mooring.apply.largedelete.LargeDeleteDriver}, which is the upper line of
 * the diagram. {@code LargeDelete} is the lower one.
 *
 * <p>Other writes wait for the real state machine to catch up if:
 *
 * <ul>
 *   <li>the writes applied during the delete exceed the {@code delete_preview} limit, or
 *   <li>another large delete arrives when the preview already has 16 range tombstones.
 * </ul>
 *
 * <p>Other writes wait for one or two scans of the keys, which is much faster than deleting them,
 * if:
 *
 * <ul>
 *   <li>a user other than root revokes a lease with that many keys, because each key needs a
 *       permission check;
 *   <li>a write reads or deletes a just-deleted range before the engine has dropped its tombstones;
 *       or
 *   <li>a transaction writes again after its own large delete, before the engine has counted its
 *       keys after startup.
 * </ul>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.apply.largedelete;

import org.jspecify.annotations.NullMarked;

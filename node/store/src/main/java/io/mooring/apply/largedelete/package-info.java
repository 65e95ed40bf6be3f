/**
 * Large deletes: a delete of very many keys is one revision and one engine commit, which take
 * seconds, and later entries must not wait for it.
 *
 * <p>For that time there are two machines. The apply thread goes on with a <em>preview</em>: a copy
 * of the machine over a {@link io.mooring.machine.mvcc.RangeTombstoneEngine}, which shows the keys
 * as deleted at once. The real machine and its engine move to the delete thread. There the machine
 * applies the delete, and then each entry that the preview has applied meanwhile, further large
 * deletes included, until it has caught up.
 *
 * <pre>
 *   apply thread    machine ─┬─ preview: delete, 9, 10, 11, 12, 13 ──────────────┬─ machine: 14 …
 *   delete thread            └─ machine: delete ............... 9, 10, 11 │ 12, 13 ┘
 * </pre>
 *
 * <p>Machines are deterministic, so clients cannot tell which one has answered, and members need
 * not agree on which deletes are large. Only the real machine stores anything or keeps the state
 * hash.
 *
 * <p>{@link io.mooring.apply.largedelete.LargeDeleteDriver} is the upper line of the drawing, and
 * {@code LargeDelete} the lower one.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.apply.largedelete;

import org.jspecify.annotations.NullMarked;

/**
 * Assembles a member's replicated store, for both production and the simulator. It is built in
 * three stages, starting with {@link RestoredStore}. Each stage has final fields and creates the
 * next:
 *
 * <pre>
 *   new RestoredStore(...)                apply, verification, capacity, disks
 *     .buildStore(...)  ReplicatedStore   adds Raft, snapshots, admission, comparison, repair
 *     .buildTasks(...)  StoreTasks        adds leases, compaction, alarms, removal detection
 * </pre>
 *
 * <p>This package starts no threads, and opens no files or sockets. Those belong to whatever
 * provides the {@link io.mooring.store.Environment} and the {@link io.mooring.store.Peers}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.store;

import org.jspecify.annotations.NullMarked;

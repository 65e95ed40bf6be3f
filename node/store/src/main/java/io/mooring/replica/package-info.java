/**
 * Assembles a member's replicated store, for both production and the simulator. It is built in
 * three stages, starting with {@link RestoredReplica}. Each stage has final fields and creates the
 * next:
 *
 * <pre>
 *   new RestoredReplica(...)            apply, verification, capacity, disks
 *     .buildReplica(...)  Replica       adds Raft, snapshots, admission, comparison, repair
 *     .buildTasks(...)    ReplicaTasks  adds leases, compaction, alarms, removal detection
 * </pre>
 *
 * <p>This package starts no threads, and opens no files or sockets. Those belong to whatever
 * provides the {@link io.mooring.replica.Environment} and the {@link io.mooring.replica.Peers}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.replica;

import org.jspecify.annotations.NullMarked;

/**
 * Assembles the parts of a member that replicate the store, for production and for the simulator.
 * Each stage has final fields, and returns the next one:
 *
 * <pre>
 *   new RestoredReplica(environment, config)   apply, verification, capacity, disks
 *     .join(raftLoop, peers)  Replica          and Raft, snapshots, admission, comparison, repair
 *     .tasks(leaseLoop, ...)  ReplicaTasks     and leases, compaction, alarms, removal
 * </pre>
 *
 * <p>The package starts no thread, and opens no file and no socket. Those belong to whatever
 * provides the {@link io.mooring.replica.Environment} and the {@link io.mooring.replica.Peers}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.replica;

import org.jspecify.annotations.NullMarked;

/**
 * Tests with real servers and real faults: one or more processes of Mooring or of etcd, connections
 * between members that can be cut and delayed, and a recorded load whose history {@link
 * io.mooring.check} checks.
 *
 * <p>All tests here use only the public protocol. So the same load and the same faults run against
 * Mooring on any engine and against real etcd. If a history of etcd fails the check, the checker
 * has a bug.
 *
 * <p>The linearizability tests are {@code ClusterHistoryIT}, {@code KillHistoryIT}, {@code
 * LeaderLossIT}, {@code PausedLeaderIT}, {@code GrowthIT}, {@code AwayIT} and {@code RegistryIT}.
 * By default they run three members, one on each engine. Sixteen clients read and write, three
 * watchers move between members, and leases are kept alive. A run passes if the recorded history is
 * linearizable, every watcher receives every event exactly once and in order, no lease expires
 * early, and all members have the same log.
 */
@NullMarked
package io.mooring.it.cluster;

import org.jspecify.annotations.NullMarked;

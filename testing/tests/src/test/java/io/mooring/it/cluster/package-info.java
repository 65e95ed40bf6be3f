/**
 * Tests with real servers and real faults: one or more processes of Mooring or of etcd, connections
 * between members that can be cut and delayed, and a recorded load whose history {@link
 * io.mooring.check} checks.
 *
 * <p>All tests here use only the public protocol. So the same load and the same faults run against
 * Mooring on any engine and against real etcd. If a history of etcd fails the check, the checker
 * has a bug.
 */
@NullMarked
package io.mooring.it.cluster;

import org.jspecify.annotations.NullMarked;

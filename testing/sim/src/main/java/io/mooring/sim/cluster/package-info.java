/**
 * Simulates a whole cluster on one thread. The members run production code: Raft and its driver,
 * the Raft log, the state machine, the storage engine, Raft snapshots, watches, leases and the
 * key-value service. The event loops, clocks, disks, network and clients are simulated. Every
 * random choice derives from one seed, so a seed reproduces its run exactly. Start with {@code
 * SimulationRun}.
 *
 * <pre>
 *   SimulatorMain           the command line, which testing/sim/run starts
 *   Simulation              runs seeds in sequence
 *   SimulationRun           runs one seed: with faults, then without, then the final checks
 *   World                   a run's members, network, clients and faults; advances time
 *   Settings                a run's limits and the kinds of faults that it injects
 *   Switches                the safeguards and operations that only some runs enable
 *
 *   SimulatedMember         the state that survives a crash: disk, engine directories, votes
 *   Incarnation             one process of a member, from the key-value service down to its files
 *   SimulatedStorage, SimulatedPeers, SimulatedCapacity
 *                           the environment of that process's store
 *   SimulatedReplicas       starts, restarts and replaces read replicas, which run the same code
 *   RepairProcess           the process of a member that is marked as corrupt
 *   EngineStorage           a member's engine directories
 *   EngineKind              the storage engines; the disk-based ones run on a simulated store
 *
 *   SimulatedNetwork        delivers peer messages, and drops, duplicates and delays them
 *   SimulatedReports        delays and duplicates the reports of lease delegates
 *   SimulatedTransfer       sends one Raft snapshot between members
 *   SimulatedRegion         tracks regions from simulated pings, in runs that have regions
 *   ClientTransport         delivers client requests to members, and their responses
 *   FaultInjector           injects crashes, power failures, partitions, pauses and disk faults
 *   IdleScenarios           scripted faults around announcements and expiries, after the workload
 *   RecoveryScenario        recovers a cluster whose read replicas are ahead of the survivor
 *   Trace                   a run's events, which are printed on failure
 *
 *   KvClient                reads and writes keys, and records every request
 *   WatchingClient          watches a prefix and records the events
 *   LeaseHolder             grants, renews and revokes short leases
 *   LongLeaseHolder         renews long leases during leadership transfers
 *   SteadyLeaseHolder       renews one lease, which may expire only because of a fault
 *   HeartbeatClients        renews registrations, which the leader delegates to other processes
 *   SimulatedInstances      registers instances and partitions them together, for the expiry guard
 *   LaggingDelete           sends a lagging member a delete that exceeds its heap
 *   Operator                compacts, transfers leadership and changes the membership
 *
 *   ReferenceStore          applies each committed entry and compares all members with the result
 *   LeaseHistory            records lease requests and checks that no lease expires early
 *   LocalRenewalCheck       checks each renewal that a process serves without asking the leader
 *   OutageCheck             checks that no lease expires late, and the expiry guard's limits
 *   RaftInvariants          checks Raft's invariants on every message, step and restart
 *   AnnouncementInvariants  checks when leaders announce an index and followers commit it
 *   ReadProbe               checks that a leader's reads cover what it has announced
 *   RenewalInvariants       checks the leadership confirmation for forwarded renewals and expiries
 *   ReplicaInvariants       checks what leaders send to read replicas, and what those can affect
 *   CorruptionInvariants    checks that every corruption marker and CORRUPT alarm has a cause
 * </pre>
 *
 * <p>More kinds of run are in the test sources: {@code CorruptionRun} also corrupts members, {@code
 * MembershipRun} bootstraps, joins and replaces them, {@code RegionRun} partitions a region, and
 * {@code DelegationRun} scripts the worst timings for lease delegates.
 *
 * <p>On most members, every range delete and every lease expiry or revocation is treated as a large
 * delete. A run injects these faults:
 *
 * <ul>
 *   <li>Members: Kills, power loss, pauses, partitions and replacement
 *   <li>Read replicas: The same, as well as lost disks and being fed by a deposed leader
 *   <li>Messages: Loss, duplication and delay, and the loss of all appends, acknowledgements or
 *       heartbeat responses for up to 2 s. Reports of lease delegates can be up to 4 s late.
 *   <li>Raft log disks: Stalls of up to a minute, slowness, running out of space, failures, and
 *       loss of unsynced data
 *   <li>Engine disks: Stalls and failures
 *   <li>Clocks: A different origin and drift for each process. There is no wall clock, so its jumps
 *       are tested with real processes.
 *   <li>Rare timings: A crash right after a vote or a local renewal, a duplicate Raft snapshot, a
 *       late expiry from a former leader, a leadership transfer while long leases are renewed, and
 *       a delete on a lagging member whose heap is too small for it
 * </ul>
 *
 * <p>These components are not simulated:
 *
 * <ul>
 *   <li>LMDB and RocksDB, which are native code. The MVCC layer above them runs on an in-memory
 *       store. That store is never cold, so nothing is prefetched.
 *   <li>Connections, TLS, gRPC, and clients' fair shares and borrowed memory. Tests with real
 *       processes cover them.
 *   <li>The registry, including its use of a full store's {@code NoSpaceBypass}. {@code
 *       RegistryModelIT}, {@code EveryRouteIT} and {@code RegistryYearIT} cover it.
 *   <li>Data directory files, conversion, defragmentation, metrics, and the reports from {@code
 *       BackgroundTasks} and {@code CorruptionReporter}. Whole-member tests cover them.
 * </ul>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.sim.cluster;

import org.jspecify.annotations.NullMarked;

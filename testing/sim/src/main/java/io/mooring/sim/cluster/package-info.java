/**
 * Simulates a whole cluster on one thread. The members run the real code: consensus and its driver,
 * the log, the state machine, the storage engine, snapshots, watches, leases and the key-value
 * service. The event loops, clocks, disks, network and clients are simulated. Every random choice
 * follows from one seed, so a seed repeats its run exactly.
 *
 * <pre>
 *   Simulation       runs one seed after the other, for users
 *   Run              runs one seed: first with faults, then without, then the final checks
 *   DamageRun        a run in which members are also damaged, and must repair themselves
 *   World            the members, network, clients and faults of a run; advances the time
 *   Settings         the limits of a run and the kinds of faults that occur
 *   Switches         the protections and operations that only some runs have
 *
 *   Member           the part of a member that survives a crash: disk, engine directories, votes
 *   Incarnation      one process of a member, from the key-value service down to its files
 *   SimulatedStorage, SimulatedPeers, SimulatedCapacity   what its replica runs on
 *   RepairProcess    the process of a member that is marked as damaged
 *   EngineStorage    the engine directories of a member
 *   EngineKind       the storage engines, those on disk over a simulated store
 *
 *   Network          carries messages between members; loses, duplicates and delays them
 *   Transmission     sends one snapshot from member to member
 *   PreviousRelease  removes the message fields that the previous release doesn't know
 *   Transport        carries requests from clients to members, and the replies back
 *   FaultInjector    causes crashes, power failures, partitions, pauses and disk faults
 *   IdleScenarios    scripted faults around announcements and expiries, after the workload
 *   Trace            the events of a run, which a failure prints
 *
 *   Client           reads and writes keys and records each call
 *   WatchingClient   watches a prefix and records the events
 *   LeaseHolder      grants, renews and revokes short leases
 *   LongLeaseHolder  renews long leases while leadership is transferred
 *   SteadyLeaseHolder   renews one lease, which only a fault may end
 *   Registry         registers instances that lose their network together, for the expiry guard
 *   LaggingDelete    sends a lagging member a delete that exceeds its heap
 *   Operator         compacts, transfers leadership, and changes the membership
 *
 *   ReferenceStore   applies each committed entry and compares all members with the result
 *   LeaseHistory     records the lease calls, and checks that no lease ends early
 *   OutageCheck      checks that no lease ends late, and the limits of the expiry guard
 *   RaftInvariants   checks the rules of Raft on each message, step and restart
 *   AnnouncementInvariants   checks when leaders announce an index and followers commit it
 *   ReadProbe        checks that a leader's reads include what it has announced
 *   RenewalInvariants   checks the proof of leadership behind forwarded renewals and expiries
 *   DamageInvariants checks that each mark, and the alarm CORRUPT, has a cause
 * </pre>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.sim.cluster;

import org.jspecify.annotations.NullMarked;

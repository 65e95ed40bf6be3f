/**
 * Handles a member whose data is wrong: the corruption is confined to that member, which is then
 * repaired from the others. Each proof of corruption is a {@link io.mooring.damage.Corruption},
 * which is persisted as a corruption marker in the data directory. A marked member does not
 * participate in Raft. Start with {@link io.mooring.damage.ComparisonDecision} and {@link
 * io.mooring.damage.RepairDecision}.
 *
 * <p>In the table, STORE, LOG, OUTVOTED and CONTRADICTED are the kinds of corruption marker, and
 * CORRUPT is etcd's alarm. A voter is <i>verified</i> once its store has passed verification.
 *
 * <pre>
 *   state      event                                             next state
 *   ---------  ------------------------------------------------  --------------------------------
 *   serving    a voter reports a different state hash            mismatch; verifies its store
 *   mismatch   a majority has this member's hash                 serving
 *   mismatch   that voter agrees again, or is removed            serving
 *   mismatch   that voter is marked, and was not verified        serving
 *   mismatch   that voter is marked, and CORRUPT is raised       serving
 *   mismatch   a restart, or that voter is unresponsive          mismatch
 *   mismatch   another member requests a copy of the store       mismatch; does not send its store
 *   mismatch   a majority of verified voters has another hash    marked OUTVOTED
 *   mismatch   verified voters disagree, no majority can form    mismatch; raises CORRUPT
 *   any        the store fails a check                           marked STORE
 *   any        the Raft log fails a check, or was rolled back    marked LOG
 *   any        the others contradict a committed entry           marked CONTRADICTED
 *   any        a full disk, out of memory, or a crash            unchanged: nothing is proven
 *   marked     startup, if any of these is true:                 marked; exits with instructions
 *              - the marker is CONTRADICTED
 *              - this is the only member
 *              - this is its second corruption in a day
 *              - the marker is LOG, and initial-cluster-state
 *                is neither "join" nor "auto"
 *   marked     any other startup, if STORE or OUTVOTED           fetching
 *   marked     any other startup, if LOG                         leaving
 *   marked     mooring verify passes, if STORE                   serving, from the next startup
 *   marked     mooring recover                                   serving, as a one-member cluster
 *   fetching   it receives a verified copy of a store that is    serving
 *              recent enough and consistent with its Raft log
 *   leaving    the others have a quorum without this member      empty; joins with a new ID
 *   fetching,  a crash                                           marked
 *   leaving
 * </pre>
 *
 * <pre>
 *   ComparisonDecision, RepairDecision  the rules, as pure functions
 *   HashMismatch                        the mismatch that a member remembers between comparisons
 *   StateComparison                     exchanges state hashes, on a running member
 *   RepairSearch, StoreRepair           request help and install a store, on a marked member
 *   RepairService                       serves repair requests, on a running member
 * </pre>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.damage;

import org.jspecify.annotations.NullMarked;

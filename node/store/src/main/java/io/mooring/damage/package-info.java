/**
 * What happens once a member's data is wrong: the damage stays on that member, and the others
 * repair it. Every proof is a {@link io.mooring.damage.Damage}, which the data directory stores as
 * a mark. A marked member takes no part in Raft.
 *
 * <pre>
 *   state      event                                             next state
 *   ---------  ------------------------------------------------  --------------------------------
 *   serving    a voter has another hash                          disputed; verifies its store
 *   disputed   a majority has this member's hash                 serving
 *   disputed   that voter agrees again, or is removed            serving
 *   disputed   that voter is marked, and was not verified or     serving
 *              CORRUPT is raised
 *   disputed   a restart, or that voter is silent                disputed
 *   disputed   another member needs a store                      disputed; gives none
 *   disputed   a majority of verified voters has another hash    marked OUTVOTED
 *   disputed   verified voters disagree, no majority can form    disputed; raises CORRUPT
 *   any        the store fails a check                           marked STORE
 *   any        the log fails a check, or was set back            marked LOG
 *   any        the others contradict a committed entry           marked CONTRADICTED
 *   any        a full disk, a lack of memory, a crash            unchanged: no proof
 *   marked     a start, if CONTRADICTED, alone, damaged twice    marked; exits, and names the way
 *              in a day, or LOG without join
 *   marked     another start, if STORE or OUTVOTED               fetching
 *   marked     another start, if LOG                             leaving
 *   marked     mooring verify passes, if STORE                   serving, at the next start
 *   marked     mooring recover                                   serving, as a cluster of one
 *   fetching   a verified store that fits the log has arrived    serving
 *   leaving    the others have a quorum without this member      empty; joins under a new id
 *   fetching,  a crash                                           marked
 *   leaving
 * </pre>
 *
 * <pre>
 *   ComparisonDecision, RepairDecision   the rules, as pure functions
 *   Dispute                              what a member remembers between two comparisons
 *   StateComparison                      asks and answers for hashes, on a running member
 *   RepairSearch, StoreRepair            ask for help, and install a store, on a marked member
 *   RepairService                        helps, on a running member
 * </pre>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.damage;

import org.jspecify.annotations.NullMarked;

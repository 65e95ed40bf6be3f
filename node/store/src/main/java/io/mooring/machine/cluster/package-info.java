/**
 * Members and alarms as replicated state: immutable tables, and their rows in the engine. Start
 * with {@link io.mooring.machine.cluster.MemberTable}. The apply thread creates new tables, and any
 * thread may read them. Nothing here contacts other members.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.cluster;

import org.jspecify.annotations.NullMarked;

/**
 * Members and alarms as replicated state: immutable tables and their rows in the engine. The apply
 * thread creates new tables, any thread may read them. They never contact other members.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.cluster;

import org.jspecify.annotations.NullMarked;

/**
 * A member as a whole: its threads, the assembly of its parts, its start and its stop. {@link
 * io.mooring.member.Assembly} shows the parts of a member in the order of their start.
 *
 * <p>This package connects all the packages below it, on the thread that starts and stops the
 * member, which may block. Requests of clients never pass through it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member;

import org.jspecify.annotations.NullMarked;

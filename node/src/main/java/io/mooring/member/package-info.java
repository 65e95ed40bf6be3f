/**
 * The server: start and stop of a member, its data directory, its threads and its listeners. {@link
 * io.mooring.member.Assembly} shows the parts of a member in the order of their start.
 *
 * <p>This package is the only one that knows all others. It connects them on the thread that starts
 * and stops the member, which may block. Requests of clients never pass through it.
 */
@NullMarked
package io.mooring.member;

import org.jspecify.annotations.NullMarked;

/**
 * A member's data directory: its lock, its format, and the locations of the Raft log and the
 * engine. Start with {@link io.mooring.member.datadir.DataDirectory}; {@link
 * io.mooring.member.datadir.DataFile} lists the files.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.datadir;

import org.jspecify.annotations.NullMarked;

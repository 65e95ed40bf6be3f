/**
 * What differs between Linux, macOS and Windows: file modes, renaming and deleting, signals, the
 * marks in text files, and what a process can find out about itself. Other packages ask for a
 * capability here, and never for the name of the system. It is in this module because engines,
 * member and client all need it.
 *
 * <p>Any thread; most methods block. {@code docs/reference/platforms.md} has the weaker guarantees.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.api.os;

import org.jspecify.annotations.NullMarked;

/**
 * The whole content of a store as a stream with the same format for every engine. It is used for
 * snapshots that a leader sends to other members, for backups, and for the files of the memory
 * engine.
 *
 * <p>The package owns the format. It runs on the thread of its caller and does no I/O: chunks are
 * byte arrays, and the caller sends or stores them. A damaged stream is refused as a whole, so
 * damaged data never reaches a store that goes into service.
 *
 * <p>Internal: it may change in any release, so engines of other projects must not use it.
 */
@NullMarked
package io.mooring.api.storage.transfer;

import org.jspecify.annotations.NullMarked;

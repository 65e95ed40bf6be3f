/**
 * A persistent ordered map, for data that one thread writes and many threads read.
 *
 * <p>A tree never changes. An editor belongs to one thread, which turns it into the next tree by
 * freezing it. Old trees stay valid and share all unchanged nodes with the newer ones. The package
 * owns no thread and does no I/O.
 *
 * <p>Internal: it may change in any release, so engines of other projects must not use it.
 */
@NullMarked
package io.mooring.api.storage.tree;

import org.jspecify.annotations.NullMarked;

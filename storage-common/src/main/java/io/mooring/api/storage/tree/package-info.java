/**
 * A persistent (immutable) ordered map for data that one thread writes and many threads read. Start
 * with {@link io.mooring.api.storage.tree.PersistentTree}.
 *
 * <p>A tree never changes. A single thread makes changes in an editor, and freezes the editor to
 * produce the next tree. Old trees stay valid and share all unchanged nodes with newer ones. This
 * package starts no threads and performs no I/O.
 *
 * <p>This package is internal and may change in any release, so third-party engines must not use
 * it.
 */
@NullMarked
package io.mooring.api.storage.tree;

import org.jspecify.annotations.NullMarked;

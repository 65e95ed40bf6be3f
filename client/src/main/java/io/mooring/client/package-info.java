/**
 * Mooring's Java client, which also works with etcd 3.4 to 3.7. Start with {@link
 * io.mooring.client.MooringClient}.
 *
 * <p>All classes are thread-safe unless documented otherwise. Arguments must not be null. Text is
 * stored as UTF-8. Later releases may add enum constants.
 */
@NullMarked
package io.mooring.client;

import org.jspecify.annotations.NullMarked;

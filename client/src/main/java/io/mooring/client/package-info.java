/**
 * The Java client of Mooring, which also works with etcd 3.4 to 3.7. Start at {@link
 * io.mooring.client.MooringClient}.
 *
 * <p>All classes are safe for any thread unless they say otherwise. No argument may be null. Text
 * is stored as UTF-8. Enums may get more constants in later releases.
 */
@NullMarked
package io.mooring.client;

import org.jspecify.annotations.NullMarked;

/**
 * The key prefixes that the service catalog can be configured to follow, and the key layouts under
 * them. Start with {@link io.mooring.config.catalogue.Source}. All values are immutable and
 * thread-safe. The registry module decodes the keys.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.config.catalogue;

import org.jspecify.annotations.NullMarked;

/**
 * Work that one member does for the whole cluster: which member that is, and when it runs.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.leader;

import org.jspecify.annotations.NullMarked;

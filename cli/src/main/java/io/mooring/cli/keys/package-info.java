/**
 * Commands for keys, leases, locks and elections. Start with {@link
 * io.mooring.cli.keys.GetCommand}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.keys;

import org.jspecify.annotations.NullMarked;

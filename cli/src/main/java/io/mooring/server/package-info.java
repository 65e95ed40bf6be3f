/**
 * The entry point of {@code mooring.jar}, {@link io.mooring.server.Main}. Startup scripts refer to
 * it by name, so it must stay in this package. Its classes are internal.
 */
@NullMarked
package io.mooring.server;

import org.jspecify.annotations.NullMarked;

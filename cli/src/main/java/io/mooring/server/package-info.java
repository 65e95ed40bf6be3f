/**
 * The entry point of {@code mooring.jar}. Start scripts name it, so it stays in this package. Its
 * classes are internal.
 */
@NullMarked
package io.mooring.server;

import org.jspecify.annotations.NullMarked;

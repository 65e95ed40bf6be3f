/**
 * A member as a process of its own: its log, signals, exit code, native libraries and the JVM's
 * training. A member inside another program has none of these. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.process;

import org.jspecify.annotations.NullMarked;

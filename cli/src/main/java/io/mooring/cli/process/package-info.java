/**
 * Process-level setup for a standalone member: logging, signals, exit codes, native libraries and
 * JVM training. An embedded member uses none of this. Start with {@link
 * io.mooring.cli.process.MemberProcess}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.process;

import org.jspecify.annotations.NullMarked;

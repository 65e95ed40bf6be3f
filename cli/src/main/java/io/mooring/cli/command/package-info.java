/**
 * Shared infrastructure for commands: argument parsing, common options, errors and output
 * formatting. Start with {@link io.mooring.cli.command.Command}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.command;

import org.jspecify.annotations.NullMarked;

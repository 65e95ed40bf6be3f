/**
 * The commands that ask a running cluster about itself, and change nothing. Internal: not a
 * supported API.
 */
@NullMarked
package io.mooring.cli.inspect;

import org.jspecify.annotations.NullMarked;

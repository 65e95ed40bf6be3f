/** The commands that ask a running cluster about itself, and change nothing. Internal. */
@NullMarked
package io.mooring.cli.inspect;

import org.jspecify.annotations.NullMarked;

/** The commands that read, write and watch keys. Internal: not a supported API. */
@NullMarked
package io.mooring.cli.keys;

import org.jspecify.annotations.NullMarked;

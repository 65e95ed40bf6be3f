/**
 * The options that the loads of {@code mooring bench} share, as mixins of picocli, and the code
 * that fills them from a command line. A load's own options are fields of its class.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.options;

import org.jspecify.annotations.NullMarked;

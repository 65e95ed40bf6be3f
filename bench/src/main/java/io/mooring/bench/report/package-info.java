/**
 * The results and the pages made from them. Nothing here measures, so a page can be made from any
 * result.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.report;

import org.jspecify.annotations.NullMarked;

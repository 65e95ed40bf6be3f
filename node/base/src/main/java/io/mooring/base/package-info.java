/**
 * What every package of a member may use: the table of limits, the member's identity, its share of
 * heap and processors, assertions, histograms, the rules for URLs, and the buffer that encodes
 * responses.
 *
 * <p>This package has no threads; each class states which threads may call it.
 *
 * <p>It depends on no other package of the module.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.base;

import org.jspecify.annotations.NullMarked;

/**
 * Utilities available to every package of a member: the table of limits, the member's identity, its
 * share of the heap and processors, assertions, histograms, URL rules, and the buffer for encoding
 * responses. Start with {@link Limits}.
 *
 * <p>This package starts no threads; each class states which threads may call it. It depends on no
 * other package in the module.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.base;

import org.jspecify.annotations.NullMarked;

/**
 * Runs every route of the registry under every condition in which a rule could be forgotten.
 *
 * <p>The rows are the {@link io.mooring.it.registry.table.Sample}s, and the columns the {@link
 * io.mooring.it.registry.table.Condition}s. A new route needs a line in {@code HttpSamples} or
 * {@code JavaSamples}; {@code SamplesTest} fails without one.
 */
package io.mooring.it.registry.table;

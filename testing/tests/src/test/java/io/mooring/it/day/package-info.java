/**
 * One end-to-end scenario on three member processes, which runs under every condition that the
 * manual supports. Start with {@link io.mooring.it.day.OrdinaryDayIT}.
 *
 * <ul>
 *   <li>A new feature adds a constant to {@link io.mooring.it.day.Step}.
 *   <li>A new way to deploy or configure a cluster adds one to {@link io.mooring.it.day.Condition}.
 *   <li>A new way to register or list instances adds one to {@link io.mooring.it.day.Api}.
 * </ul>
 */
@NullMarked
package io.mooring.it.day;

import org.jspecify.annotations.NullMarked;

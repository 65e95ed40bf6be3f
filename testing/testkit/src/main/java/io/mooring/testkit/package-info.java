/**
 * A Mooring cluster inside a test. {@link io.mooring.testkit.MooringCluster} starts one and injects
 * faults; {@link io.mooring.testkit.MooringTest} and {@link io.mooring.testkit.MooringExtension}
 * manage one for a JUnit class.
 */
@NullMarked
package io.mooring.testkit;

import org.jspecify.annotations.NullMarked;

/**
 * Runs a Mooring cluster inside a test. Start with {@link io.mooring.testkit.MooringCluster}, which
 * starts a cluster and injects faults. {@link io.mooring.testkit.MooringTest} and {@link
 * io.mooring.testkit.MooringExtension} manage a cluster for a JUnit test class.
 */
@NullMarked
package io.mooring.testkit;

import org.jspecify.annotations.NullMarked;

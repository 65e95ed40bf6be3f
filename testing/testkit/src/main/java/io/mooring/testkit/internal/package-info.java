/**
 * The part of the test kit that runs in the test's class loader. It unpacks the server, loads it or
 * forks a JVM for it, and prints its logs. It must not reference any server class. Start with
 * {@link ClusterHandle}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.testkit.internal;

import org.jspecify.annotations.NullMarked;

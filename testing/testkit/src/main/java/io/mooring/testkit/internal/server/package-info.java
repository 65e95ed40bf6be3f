/**
 * The part of the test kit that runs in the server's class loader and drives the members. The
 * test's class loader cannot link these classes. Start with {@link ClusterDriver}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.testkit.internal.server;

import org.jspecify.annotations.NullMarked;

/**
 * Internal: the only classes that the test and the server share. They use JDK types alone, and what
 * crosses the bridge is serializable, since the server may be in another process.
 */
@NullMarked
package io.mooring.testkit.internal.bridge;

import org.jspecify.annotations.NullMarked;

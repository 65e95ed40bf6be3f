/**
 * Internal: the part of the kit that runs in the class loader of the test. It unpacks the server,
 * loads it or forks a JVM for it, and shows its logs. It must not name any class of the server.
 */
@NullMarked
package io.mooring.testkit.internal;

import org.jspecify.annotations.NullMarked;

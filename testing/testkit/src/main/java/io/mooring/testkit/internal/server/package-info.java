/**
 * Internal: the part of the kit that runs in the class loader of the server, and drives its
 * members. The class loader of the test cannot link these classes.
 */
@NullMarked
package io.mooring.testkit.internal.server;

import org.jspecify.annotations.NullMarked;

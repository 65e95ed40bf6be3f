/**
 * Internal: the only classes that the test and the server share. What crosses this bridge must be a
 * value that {@code Words} can encode, since the server may be in another process.
 */
@NullMarked
package io.mooring.testkit.internal.bridge;

import org.jspecify.annotations.NullMarked;

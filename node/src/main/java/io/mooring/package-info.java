/**
 * A member of a Mooring cluster inside a Java program; begin at {@link io.mooring.MooringMember}.
 *
 * <p>This package is the only supported one of the artifact {@code mooring-node}. Its other
 * packages are internal, and change in any release. No method here accepts or returns null.
 */
@NullMarked
package io.mooring;

import org.jspecify.annotations.NullMarked;

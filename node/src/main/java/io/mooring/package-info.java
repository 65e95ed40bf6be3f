/**
 * Embeds a Mooring cluster member in a Java application. Start with {@link
 * io.mooring.MooringMember}.
 *
 * <p>This is the only supported package in the {@code mooring-node} artifact. The others are
 * internal and may change in any release. No method in this package accepts or returns null.
 */
@NullMarked
package io.mooring;

import org.jspecify.annotations.NullMarked;

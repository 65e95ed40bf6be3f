/**
 * A member whose clock, network and disk a test controls: the test kit's way into a member.
 *
 * <p>It runs on the threads of the test. No other member loads these classes.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.control;

import org.jspecify.annotations.NullMarked;

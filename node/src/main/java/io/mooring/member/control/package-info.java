/**
 * The test kit's entry point into a member, which lets a test control the member's clock, network
 * and disk. Start with {@link io.mooring.member.control.ControlledMember}.
 *
 * <p>This code runs on the test's threads. Other members never load these classes.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.control;

import org.jspecify.annotations.NullMarked;

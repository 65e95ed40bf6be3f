/**
 * Determines a member's identity and initial Raft log, from flags, DNS, another cluster or a
 * backup. Start with {@link io.mooring.member.bootstrap.Bootstrap}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.bootstrap;

import org.jspecify.annotations.NullMarked;

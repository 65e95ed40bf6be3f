/**
 * How a member gets its identity and its first log: from flags, DNS, another cluster or a backup.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.bootstrap;

import org.jspecify.annotations.NullMarked;

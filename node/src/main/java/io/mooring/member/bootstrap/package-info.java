/**
 * How a member gets its identity and its first log: from flags, DNS, another cluster or a backup.
 * Internal.
 */
@NullMarked
package io.mooring.member.bootstrap;

import org.jspecify.annotations.NullMarked;

/**
 * Commands for cluster maintenance, such as membership, alarms, compaction and recovery. Start with
 * {@link io.mooring.cli.admin.MemberCommand}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.admin;

import org.jspecify.annotations.NullMarked;

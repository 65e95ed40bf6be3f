/**
 * The data directory of a member: its lock, its format, and the places of log and engine.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.datadir;

import org.jspecify.annotations.NullMarked;

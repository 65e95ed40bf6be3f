/**
 * The commands that maintain a cluster: its members, alarms and history. Internal: not a supported
 * API.
 */
@NullMarked
package io.mooring.cli.admin;

import org.jspecify.annotations.NullMarked;

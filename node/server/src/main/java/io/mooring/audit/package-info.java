/**
 * The audit log: one line of JSON for each change that this member has proposed, and for each
 * download of a backup and failed login.
 *
 * <p>An {@link io.mooring.audit.Auditor} on each loop turns a command and its outcome into a line.
 * The {@link io.mooring.audit.AuditFile} queues the lines for its own thread, so no write ever
 * waits for it. A line never contains a value, a password or a token.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.audit;

import org.jspecify.annotations.NullMarked;

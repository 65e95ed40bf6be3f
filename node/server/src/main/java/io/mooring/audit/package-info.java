/**
 * The audit log: one JSON line for each change that this member proposes, each backup download and
 * each failed login.
 *
 * <p>Start with {@link io.mooring.audit.Auditor}, which runs on each event loop and turns a command
 * and its outcome into a line. {@link io.mooring.audit.AuditFile} queues the lines for a dedicated
 * thread, so writes never wait for the audit log. A line never contains a value, a password or a
 * token.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.audit;

import org.jspecify.annotations.NullMarked;

/**
 * Questions of one member to another, outside the log: for the console, and to confirm a probe.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.inquiry;

import org.jspecify.annotations.NullMarked;

/**
 * Quotas for namespaces and key prefixes, and each namespace's fair share of the store. A quota is
 * an ordinary key. Every node derives the usage from the changes that it applies, so nodes agree
 * without communicating, and the state machine is unaffected.
 *
 * <p>Start with {@link io.mooring.quota.Quotas}. {@code admission.QuotaAdmission} enforces the
 * limits.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.quota;

import org.jspecify.annotations.NullMarked;

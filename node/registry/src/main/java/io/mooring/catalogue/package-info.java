/**
 * The service catalog: an in-memory index of the services and instances that applications have
 * registered in the store, decoded from each framework's layout into one model.
 *
 * <p>Start with {@link io.mooring.catalogue.Catalogue}. A single thread follows the registry keys
 * and publishes immutable {@link io.mooring.catalogue.CatalogueView}s, which any thread can read
 * without locking. The catalog only reads the store, and never checks permissions.
 *
 * <p>Each registry rule is implemented once and shared by all APIs. Add new rules to this module,
 * never to a single API. The rules and their implementations are:
 *
 * <ul>
 *   <li>The stored value, and the precedence of reported status, checks and overrides: {@code
 *       api/registry/InstanceRecord}
 *   <li>Which API may replace, remove or change an instance: {@code
 *       catalogue/control/InstanceOwnership}
 *   <li>How much of the catalog a namespace may use: {@code catalogue/NamespaceShares}
 *   <li>How nodes are stored, and how they take their instances out of service: {@code
 *       catalogue/Nodes}; {@code agent/NodeEffects} in {@code node/dialect-consul}
 *   <li>Unconditional writes never fail because of contention: {@code
 *       catalogue/store/Transactions}, {@code PerKeyQueue}
 *   <li>Removals and releases work when the store is full: {@code catalogue/store/TxnBuilder}. For
 *       status changes, {@code catalogue/control/InstanceKeys}, or {@code
 *       service/InstanceTransactions} if the client writes the change.
 *   <li>A write is never skipped based on a member's local view: {@code
 *       InstanceRegistrar.renewAndCatchUp}, {@code currentView} and {@code edit}, which confirm a
 *       local read before they skip a write. All other writes are conditional or start with a
 *       linearizable read. The exception is a delegated heartbeat: {@code InstanceRegistrar.renew}.
 *   <li>Removal leaves no lease behind, and registration restarts the timers: {@code
 *       InstanceRegistrar.edit}
 *   <li>Passwords and certificates are checked again when users change: {@code
 *       service/call/AccessControl} at each step. {@code service/Proposer} retries a write that
 *       raced with the change.
 *   <li>Following catalog changes, and recovering from a gap: {@code catalogue/CatalogueCursor}
 *   <li>Which streams and blocking queries a change wakes: {@code catalogue/Subscriptions}; {@code
 *       session/SessionFeeds} in {@code node/dialect-consul}
 *   <li>The instances on a node, and when a node or namespace last changed: {@code
 *       dialect/NodeIndex}
 *   <li>Work that one member does for the cluster, and which member does it: {@code
 *       registry/leader/LeaderTask}, {@code TaskAssignment}
 *   <li>Authentication, body size limits, and request and response memory: {@code
 *       registry/web/HttpPipeline}, {@code HttpMemory}
 *   <li>Reading JSON fields: {@code registry/json/Fields}
 *   <li>Which expiries are deferred during an outage, and for how long: {@code
 *       outage/DeferralPolicy}, with input from {@code lease/ExpiryGuard} and {@code
 *       health/UnresponsiveChecks}
 * </ul>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue;

import org.jspecify.annotations.NullMarked;

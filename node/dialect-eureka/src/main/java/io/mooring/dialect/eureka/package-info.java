/**
 * The Eureka API: its routes and instance documents, and replication to and from Eureka servers.
 * Start with {@code EurekaDialect}, which wires up the classes below.
 *
 * <pre>
 *   client ──► WriteRoutes ──┬─► EurekaRegistration ──► InstanceOperations ──► the registry
 *   server ──► PeerBatch ────┤                                                      │
 *   server ──► PeerSyncer ───┘ (by SyncRound)                                       │
 *   client ◄── ResponseFormat ◄── Applications, Deltas ◄── InstanceDocuments ◄──────┤
 *   server ◄── PeerClient ◄── PeerReplicator ◄── PeerQueue ◄────────────────────────┘
 * </pre>
 *
 * <p>Requests are served on the member's client event loops, and lists are encoded on its reader
 * threads. This package neither writes keys directly nor makes permission decisions.
 *
 * <p>Internal: applications only need to put the module on the class path.
 */
@NullMarked
package io.mooring.dialect.eureka;

import org.jspecify.annotations.NullMarked;

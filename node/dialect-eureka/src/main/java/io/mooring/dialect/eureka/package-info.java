/**
 * Eureka's protocol: its routes and documents, and the replication to and from its servers.
 *
 * <pre>
 *   client ──► WriteRoutes ──┬─► Registration ──► Instances ──► the registry
 *   server ──► PeerBatch ────┤                                       │
 *   server ──► PeerCopier ───┘ (by CopyRound)                        │
 *   client ◄── Format ◄── Applications, Deltas ◄── Documents ◄───────┤
 *   server ◄── PeerClient ◄── Peer ◄── PeerQueue ◄───────────────────┘
 * </pre>
 *
 * <p>Requests are served on the member's client loops, and lists are encoded on its reader threads.
 * The package writes no key itself, and decides no permission.
 *
 * <p>Internal: applications only put the module on the class path.
 */
@NullMarked
package io.mooring.dialect.eureka;

import org.jspecify.annotations.NullMarked;

/**
 * The network between members: one stream of Raft messages to every other member, the listener for
 * their streams, calls, and the transfer of whole snapshots.
 *
 * <p>For Raft's messages and requests on their stream it is enough that one of two members can
 * connect, see {@code PeerLink}. Any other request or a snapshot needs a connection from its
 * sender.
 *
 * <p>The streams of Raft messages run on the event loop of Raft, see {@code FrameChannel}. They
 * enter and leave Raft through bounded mailboxes; a message that finds a mailbox full is dropped,
 * because Raft sends again whatever matters. The listeners and all calls of gRPC, that is requests
 * and snapshots, run on the peer loop. A request is sent from the loop that needs its answer.
 *
 * <p>This package never interprets a Raft message; it only checks sender and recipient.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.peer;

import org.jspecify.annotations.NullMarked;

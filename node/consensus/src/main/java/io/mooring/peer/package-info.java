/**
 * The peer transport: one stream of Raft messages to each other member, the endpoint that accepts
 * their streams, gRPC calls between members, and Raft snapshot transfers. Start with {@link
 * io.mooring.peer.PeerNetwork}.
 *
 * <p>Raft messages, and the requests sent on their stream, only require that one of two members can
 * connect to the other; see {@code PeerLink}. For any other request or a Raft snapshot, the sender
 * must be able to connect.
 *
 * <p>Raft streams run on the Raft event loop; see {@code FrameChannel}. Messages enter and leave
 * Raft through bounded mailboxes. If a mailbox is full, the message is dropped, since Raft resends
 * anything that matters. The listeners, incoming gRPC calls and Raft snapshot transfers run on the
 * peer event loop. An outgoing call is sent from the event loop that needs its response.
 *
 * <p>This package never interprets a Raft message; it only checks the sender and recipient.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.peer;

import org.jspecify.annotations.NullMarked;

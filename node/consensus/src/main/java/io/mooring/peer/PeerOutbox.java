package io.mooring.peer;

import io.mooring.api.internalpb.PeerBatch;
import io.mooring.raft.core.Message;
import java.util.ArrayDeque;

/** A queue of messages waiting for a stream, bounded in bytes. Confined to the Raft event loop. */
final class PeerOutbox {

  private final long maxBytes;
  private final ArrayDeque<Message> messages = new ArrayDeque<>();
  private long bytes;

  PeerOutbox(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Adds a message. An empty outbox accepts even a message that exceeds the limit.
   *
   * @return false if the outbox is full
   */
  boolean offer(Message message) {
    long size = message.sizeBytes();
    if (bytes + size > maxBytes && !messages.isEmpty()) {
      return false;
    }
    bytes += size;
    messages.add(message);
    return true;
  }

  boolean isEmpty() {
    return messages.isEmpty();
  }

  void clear() {
    messages.clear();
    bytes = 0;
  }

  /**
   * Removes as many of the oldest messages as fit in one frame.
   *
   * @param maxBatchBytes the frame size limit, which only the first message may exceed
   */
  PeerBatch poll(long maxBatchBytes) {
    PeerBatch.Builder batch = PeerBatch.newBuilder();
    long polledBytes = 0;
    while (!messages.isEmpty()) {
      long size = messages.getFirst().sizeBytes();
      if (polledBytes > 0 && polledBytes + size > maxBatchBytes) {
        break;
      }
      polledBytes += size;
      batch.addMessages(MessageCodec.encode(messages.removeFirst()));
    }
    bytes -= polledBytes;
    return batch.build();
  }
}

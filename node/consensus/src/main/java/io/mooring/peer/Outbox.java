package io.mooring.peer;

import io.mooring.api.internalpb.PeerBatch;
import io.mooring.raft.core.Message;
import java.util.ArrayDeque;

/** Messages that wait for a stream, limited in bytes. Confined to the raft loop. */
final class Outbox {

  private final long maxBytes;
  private final ArrayDeque<Message> messages = new ArrayDeque<>();
  private long bytes;

  Outbox(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Adds a message. A single message may exceed the limit.
   *
   * @return false when the outbox is full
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
   * Removes the oldest messages, as many as belong in one frame.
   *
   * @param batchBytes size that the frame keeps to, unless its first message is larger
   */
  PeerBatch poll(long batchBytes) {
    PeerBatch.Builder batch = PeerBatch.newBuilder();
    long polledBytes = 0;
    while (!messages.isEmpty()) {
      long size = messages.getFirst().sizeBytes();
      if (polledBytes > 0 && polledBytes + size > batchBytes) {
        break;
      }
      polledBytes += size;
      batch.addMessages(MessageCodec.encode(messages.removeFirst()));
    }
    bytes -= polledBytes;
    return batch.build();
  }
}

package io.mooring.api.error;

import java.util.Arrays;
import java.util.Optional;

/**
 * The refusals outside {@link EtcdError} that tell a client what to do next. All have the status
 * {@code RESOURCE_EXHAUSTED}, and none of the requests was applied. A member may append details to
 * a text, but may not change it: released clients compare it.
 */
public enum MooringError {
  /** The member holds too many bytes of requests. The request may be repeated. */
  TOO_MANY_LARGE_REQUESTS("mooring: too many large requests are waiting"),
  /** The member holds too many bytes of replies. The request may be repeated. */
  TOO_MANY_REPLY_BYTES("mooring: too many bytes of replies are in flight"),
  /**
   * The client gets no further watcher for now, and may ask again. This is the reason of a
   * cancellation, or ends a stream without watchers with the status {@code UNAVAILABLE}.
   */
  TOO_MANY_WATCHERS("mvcc: too many watchers on this member"),

  /** A write does not fit the disk. The details begin with the kind of write. */
  NO_DISK_SPACE("mooring: too little disk space for this "),
  /** Temporary files do not fit their directory, or a store its heap. The details say which. */
  TOO_LITTLE_SPACE("mooring: too little space in "),
  /** A message exceeds the member's limit. The text is that of gRPC for Go, so etcd has it too. */
  MESSAGE_TOO_LARGE("grpc: received message larger than max"),
  /** A compressed message exceeds that limit once it is decompressed. */
  DECOMPRESSED_TOO_LARGE("grpc: received message after decompression larger than max");

  private final String text;

  MooringError(String text) {
    this.text = text;
  }

  /** Returns the error that a member has reported with this text, if it is one of these. */
  public static Optional<MooringError> of(String reported) {
    return Arrays.stream(values()).filter(error -> reported.startsWith(error.text)).findFirst();
  }

  /** Returns the error for a client, without details. */
  public WireError error() {
    return error("");
  }

  /** Returns the error for a client, with details that continue its text. */
  public WireError error(String details) {
    return new TransportError(Code.RESOURCE_EXHAUSTED, text + details);
  }
}

package io.mooring.api.error;

import java.util.Arrays;
import java.util.Optional;

/**
 * Mooring's additions to {@link EtcdError} that tell a client what to do next. All mean that the
 * request was not applied, and most have the status {@code RESOURCE_EXHAUSTED}. A member may append
 * details to a text but must not change it, because released clients compare it.
 */
public enum MooringError {
  /** Pending requests use too much of the member's memory. The request may be retried. */
  TOO_MANY_LARGE_REQUESTS("mooring: too many large requests are waiting"),
  /** Responses in flight use too much of the member's memory. The request may be retried. */
  TOO_MANY_REPLY_BYTES("mooring: too many bytes of replies are in flight"),
  /**
   * The member accepts no more watchers from this client for now; the client may retry. The text is
   * sent as the watch's cancel reason. If the stream has no watchers, it is closed with this text
   * and the status {@code UNAVAILABLE} instead.
   */
  TOO_MANY_WATCHERS("mvcc: too many watchers on this member"),

  /** The cancel reason of a watch that starts at a revision from a lost history. */
  REVISION_SKIPPED(Code.OUT_OF_RANGE, "mooring: a restore or recovery skipped this revision"),

  /** There is not enough disk space for a write. The details start with the kind of write. */
  NO_DISK_SPACE("mooring: too little disk space for this "),
  /**
   * A read replica rejects writes while the cluster has space. Another endpoint may accept them.
   */
  REPLICA_FULL(Code.UNAVAILABLE, "mooring: this read replica is out of space"),
  /**
   * Temporary files do not fit in their directory, or a store or table does not fit in the heap.
   * The details say which.
   */
  TOO_LITTLE_SPACE("mooring: too little space in "),
  /** A write exceeds a quota or fair share. Clients see it as {@link #TOO_LITTLE_SPACE}. */
  QUOTA_EXCEEDED("mooring: too little space in "),

  /**
   * A namespace or prefix has exceeded its write rate. The request may be retried. The details name
   * the quota.
   */
  WRITE_RATE_EXCEEDED("etcdserver: too many requests: "),
  /**
   * A message exceeds the member's size limit. The text comes from grpc-go, so etcd sends it too.
   */
  MESSAGE_TOO_LARGE("grpc: received message larger than max"),
  /** A compressed message exceeds the size limit after decompression. */
  DECOMPRESSED_TOO_LARGE("grpc: received message after decompression larger than max");

  private final Code code;
  private final String text;

  MooringError(String text) {
    this(Code.RESOURCE_EXHAUSTED, text);
  }

  MooringError(Code code, String text) {
    this.code = code;
    this.text = text;
  }

  /** Returns the constant that matches an error text received from a member, if any. */
  public static Optional<MooringError> of(String reported) {
    return Arrays.stream(values()).filter(error -> reported.startsWith(error.text)).findFirst();
  }

  /** Returns the error to send to a client, without details. */
  public WireError error() {
    return error("");
  }

  /** Returns the error to send to a client, with {@code details} appended to its text. */
  public WireError error(String details) {
    return new TransportError(code, text + details, this);
  }

  /** Returns whether this process created an error from this constant. */
  public boolean is(WireError error) {
    return error instanceof TransportError detailed && detailed.kind() == this;
  }

  /** Returns whether this process created a failure from this constant. */
  public boolean caused(Throwable failure) {
    return failure instanceof EtcdException rejection && is(rejection.error());
  }
}

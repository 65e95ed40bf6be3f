package io.mooring.bench.load;

import io.netty.buffer.ByteBuf;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One kind of request. Operations are stateless; per-call state is kept in the {@link
 * OperationState}.
 */
interface Operation {

  /** How an operation uses gRPC streams. */
  enum Style {
    /** One request, followed by responses until the server ends the call. */
    UNARY,
    /** All of a client's requests share one stream, and each gets one response. */
    SHARED_STREAM,
    /** A new stream for each request, canceled after the first response, as Go clients do. */
    STREAM_EACH
  }

  /** Maximum number of keys in a {@code range-N} operation. */
  int MAX_RANGE_KEYS = 1_000_000;

  /** Keys per page of a paged range. Kubernetes uses the same page size. */
  int PAGE_KEYS = 500;

  /** The ID of a key space's first lease. The others are numbered consecutively. */
  long FIRST_LEASE = 7_587_869_134_000L;

  String path(OperationState state);

  void write(ByteBuf out, OperationState state);

  /** Reads one response message, and records any error in the {@link OperationState}. */
  void read(ByteBuf reply, OperationState state);

  /** Verifies the responses of a finished step, and returns whether the operation is complete. */
  default boolean finishStep(OperationState state) {
    return true;
  }

  default Style style() {
    return Style.UNARY;
  }

  /** Whether the operation writes. If so, the benchmark also measures the bytes written to disk. */
  default boolean writes() {
    return false;
  }

  /**
   * Finds an operation by its command-line name, such as {@code put} or {@code range-1000}.
   *
   * @throws IllegalArgumentException if there is none
   */
  static Operation parse(String name, KeySpace space) {
    Matcher range = Pattern.compile("range-([0-9]{1,7})(-paged|-streamed|-counted)?").matcher(name);
    if (range.matches()) {
      int keys = Integer.parseInt(range.group(1));
      if (keys < 1 || keys > MAX_RANGE_KEYS) {
        throw new IllegalArgumentException(name + ": N must be from 1 to " + MAX_RANGE_KEYS);
      }
      return switch (range.group(2) == null ? "" : range.group(2)) {
        case "-paged" -> new Reads.Pages(space, keys);
        case "-streamed" -> new Reads.Stream(space, keys);
        case "-counted" -> new Reads.Counted(space, keys);
        default -> new Reads.Range(space, keys, false);
      };
    }
    return switch (name.toLowerCase(Locale.ROOT)) {
      case "put" -> new Writes.Put(space);
      case "get" -> new Reads.Range(space, 1, false);
      case "get-serializable" -> new Reads.Range(space, 1, true);
      case "compare-and-put" -> new Writes.CompareAndPut(new Writes.Put(space));
      case "txn" -> new Writes.Increment();
      case "delete" -> new Writes.PutAndDelete(space);
      case "lease" -> new Leases.GrantAndRevoke();
      case "renew" -> new Leases.Renew(Style.SHARED_STREAM, space.leases());
      case "renew-each" -> new Leases.Renew(Style.STREAM_EACH, space.leases());
      default ->
          throw new IllegalArgumentException(
              "unknown workload or operation; `mooring help bench all` lists them. Only operations"
                  + " such as put and get can be combined in a mix");
    };
  }
}

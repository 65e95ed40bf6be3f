package io.mooring.bench.load;

import io.netty.buffer.ByteBuf;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One kind of request. It has no state of its own; what differs between calls is in the {@link
 * Exchange}.
 */
interface Operation {

  /** How a call relates to its gRPC stream. */
  enum Style {
    /** One request and its replies until the server ends the call. */
    UNARY,
    /** All requests of a client on one stream, each answered by one message. */
    SHARED_STREAM,
    /** A new stream for each request, cancelled after its first reply, as Go clients do. */
    STREAM_EACH
  }

  /** Largest number of keys that a plain range may ask for. */
  int MAX_RANGE = 1_000_000;

  /** Keys in one page of a paged range; Kubernetes uses the same number. */
  int PAGE = 500;

  /** The id of the first lease of a key space; the others follow it. */
  long FIRST_LEASE = 7_587_869_134_000L;

  String path(Exchange exchange);

  void write(ByteBuf out, Exchange exchange);

  /** Reads one message of a reply, and notes what is wrong with it. */
  void read(ByteBuf reply, Exchange exchange);

  /** Checks the replies of a step that has ended. Returns whether the operation is complete. */
  default boolean complete(Exchange exchange) {
    return true;
  }

  default Style style() {
    return Style.UNARY;
  }

  /** Whether the operation writes; a store is then measured by what it puts on the disk. */
  default boolean writes() {
    return false;
  }

  /**
   * Finds an operation by its name in the command line, such as {@code put} or {@code range-1000}.
   *
   * @throws IllegalArgumentException if there is none
   */
  static Operation named(String name, KeySpace space) {
    Matcher range = Pattern.compile("range-([0-9]{1,7})(-paged|-streamed|-counted)?").matcher(name);
    if (range.matches()) {
      int keys = Integer.parseInt(range.group(1));
      if (keys < 1 || keys > MAX_RANGE) {
        throw new IllegalArgumentException(name + ": N must be from 1 to " + MAX_RANGE);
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

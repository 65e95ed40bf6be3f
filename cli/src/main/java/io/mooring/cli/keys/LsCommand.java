package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.GetResult;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringException;
import io.mooring.client.Permission;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The {@code mooring ls} command. It reads keys in pages at one revision, and starts each page
 * after the last child printed, skipping the rest of that child's keys. The page size adapts to the
 * number of children in the previous page, so the cost depends on the number of children rather
 * than on the keys under them.
 */
@CommandLine.Command(
    name = "ls",
    description = {
      "List one level of keys, treating slashes as separators.",
      "",
      "Prints the keys directly under PREFIX, and each child prefix with a trailing slash. Shows"
          + " only the keys that the user may read. Exits with 3 if there are none under PREFIX."
    })
public final class LsCommand extends ClientCommand {

  private static final int MIN_PAGE_KEYS = 16;
  private static final int MAX_PAGE_KEYS = 1024;

  /** A single zero byte: the smallest key, and also the range end that means no upper bound. */
  private static final Bytes ZERO = KeyRange.all().end();

  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Prefix to list; the trailing slash is optional (default: the top level)")
  private String prefix = "";

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Mixin private ConsistencyOption consistency = new ConsistencyOption();

  /** The first key that has not been listed or skipped. */
  private Bytes position = ZERO;

  private long revision;
  private long childCount;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    Bytes directoryPrefix =
        OptionValues.bytes("PREFIX", prefix.endsWith("/") ? prefix : prefix + "/");
    KeyRange range =
        namespace.range(prefix.isEmpty() ? KeyRange.all() : KeyRange.prefix(directoryPrefix));
    int prefixLength = range.equals(KeyRange.all()) ? 0 : range.start().size();
    BlockingClient client = cluster.client().blocking();
    try {
      list(client, range, prefixLength, invocation.out());
    } catch (MooringException e) {
      List<KeyRange> readable =
          e.reason() == MooringException.Reason.PERMISSION_DENIED
              ? readableRanges(cluster, range)
              : List.of();
      if (readable.isEmpty()) {
        throw e;
      }
      invocation.printError("listing only the keys that this user may read");
      readable.forEach(subrange -> list(client, subrange, prefixLength, invocation.out()));
    }
    if (childCount == 0 && Namespaces.reportUnknown(cluster, namespace.get(), invocation)) {
      return NOT_FOUND;
    }
    if (childCount == 0 && !prefix.isEmpty()) {
      invocation.printError("no keys under " + SafeText.of(range.start().toArray()));
      return NOT_FOUND;
    }
    return 0;
  }

  /**
   * Prints each child that has a key in the range. {@code prefixLength} is the parent prefix's
   * length.
   */
  private void list(BlockingClient client, KeyRange range, int prefixLength, PrintStream out) {
    long limit = MIN_PAGE_KEYS;
    for (KeyRange rest; (rest = intersection(range, KeyRange.from(position))) != null; ) {
      Get get = consistency.apply(Get.of(rest).keysOnly().limit(limit));
      GetResult page = client.execute(revision == 0 ? get : get.atRevision(revision));
      revision = revision == 0 ? page.revision() : revision;
      long countBeforePage = childCount;
      for (KeyValue found : page.keyValues()) {
        if (found.key().compareTo(position) >= 0) {
          position = printChild(found.key(), prefixLength, out);
          childCount++;
        }
      }
      if (out.checkError()) {
        throw new StartupException("ls: cannot write to standard output");
      }
      if (!page.hasMore()) {
        return;
      }
      limit = Math.clamp(2 * (childCount - countBeforePage), MIN_PAGE_KEYS, MAX_PAGE_KEYS);
    }
  }

  /** Prints the child that contains a key, and returns the first possible key after that child. */
  private Bytes printChild(Bytes key, int prefixLength, PrintStream out) {
    byte[] bytes = key.toArray();
    for (int i = prefixLength; i < bytes.length; i++) {
      if (bytes[i] == '/') {
        Bytes child = Bytes.of(Arrays.copyOf(bytes, i + 1));
        print("prefix", child, out);
        return KeyRange.prefix(child).end();
      }
    }
    print("key", key, out);
    return key.concat(ZERO);
  }

  private void print(String field, Bytes child, PrintStream out) {
    if (isJsonOutput()) {
      out.println(SafeText.json(SafeText.put(new JsonObject(), field, child)));
    } else {
      KeyPrinter.printLine(child, out);
    }
  }

  /** Returns the parts of a range that the user's roles may read, ordered by their first key. */
  private static List<KeyRange> readableRanges(RemoteCluster cluster, KeyRange range) {
    return Namespaces.ownPermissions(cluster)
        .filter(permission -> permission.access() != Permission.Access.WRITE)
        .flatMap(permission -> Optional.ofNullable(intersection(range, permission.keys())).stream())
        .sorted(Comparator.comparing(KeyRange::start))
        .toList();
  }

  /** Returns the keys that are in both ranges, or null if there are none. */
  private static @Nullable KeyRange intersection(KeyRange a, KeyRange b) {
    Bytes start = a.start().compareTo(b.start()) > 0 ? a.start() : b.start();
    if (!a.contains(start) || !b.contains(start)) {
      return null;
    }
    if (a.end().size() == 0 || b.end().size() == 0) {
      return KeyRange.key(start);
    }
    Bytes end = !a.end().equals(ZERO) && b.contains(a.end()) ? a.end() : b.end();
    return end.equals(ZERO) ? KeyRange.from(start) : KeyRange.between(start, end);
  }
}

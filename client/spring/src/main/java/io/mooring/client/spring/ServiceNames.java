package io.mooring.client.spring;

import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Txn;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import io.mooring.client.internal.AdapterFormat;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the names of all services that have an instance in any status. This requires watching
 * every change in the registry, so the watches start on first use. Thread-safe.
 *
 * <p>When an instance's status changes, its key moves between the serving and standby directories,
 * and the two watches report the move separately. A name that is missing from both watches is
 * therefore kept until a single read of its keys in both directories confirms that it is gone.
 */
final class ServiceNames implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ServiceNames.class.getName());
  private static final int RETRY_DELAY_S = 5;

  /** A service's own role may not list all services, so a denial is normal and usually lasts. */
  private static final int DENIED_RETRY_DELAY_S = 60;

  /** The confirming read needs a leader, so the first caller waits only this long for it. */
  private static final int FIRST_READ_WAIT_S = 2;

  private final MooringClient client;
  private final Runnable onChange;
  private final List<Directory> directories;
  private @Nullable CompletableFuture<?> firstAttempt;
  private boolean closed;

  /**
   * The names returned by the latest read, plus those that have disappeared from the watches since
   * that read began.
   */
  private final Set<String> unconfirmed = new HashSet<>();

  private long lastReadNumber;

  ServiceNames(MooringClient client, Runnable onChange) {
    this.client = client;
    this.onChange = onChange;
    this.directories =
        AdapterFormat.instancePrefixes(client.registry().namespace()).stream()
            .map(Directory::new)
            .toList();
  }

  /**
   * Returns the last known names. Never fails, and waits only for the first attempt to list them.
   */
  synchronized CompletableFuture<SortedSet<String>> get() {
    if (firstAttempt == null) {
      firstAttempt =
          CompletableFuture.allOf(
                  directories.stream().map(Directory::watch).toArray(CompletableFuture<?>[]::new))
              .thenCompose(listed ->
                  refresh(client.registry()::services)
                      .completeOnTimeout(null, FIRST_READ_WAIT_S, TimeUnit.SECONDS));
    }
    return firstAttempt.handle((read, failure) -> names());
  }

  private synchronized SortedSet<String> names() {
    SortedSet<String> names = new TreeSet<>(unconfirmed);
    directories.forEach(directory -> names.addAll(directory.names));
    return names;
  }

  /**
   * Refreshes {@link #unconfirmed} from a read that covers at least the names that the watches are
   * missing. If the read fails, only the names seen by the watches remain.
   */
  private CompletableFuture<Void> refresh(Supplier<CompletableFuture<List<String>>> read) {
    long number;
    synchronized (this) {
      number = ++lastReadNumber;
    }
    return read.get()
        .exceptionally(failure -> List.of())
        .thenAccept(stored ->
            editAndNotify(() -> {
              if (number == lastReadNumber) {
                unconfirmed.clear();
                unconfirmed.addAll(stored);
              }
            }));
  }

  /**
   * Reads which services exist in the smallest key range that contains these names. Every
   * application does this when a service disappears, so it must not read the whole registry.
   */
  private CompletableFuture<List<String>> readSpanOf(Set<String> wanted) {
    Get[] reads = directories.stream().map(it -> it.spanOf(wanted)).toArray(Get[]::new);
    return client
        .execute(Txn.of(reads))
        .thenApply(done -> {
          List<String> found = new ArrayList<>();
          for (int i = 0; i < reads.length; i++) {
            for (KeyValue stored : done.result(reads[i]).keyValues()) {
              directories.get(i).parse(stored.key()).ifPresent(key -> found.add(key.name));
            }
          }
          return found;
        });
  }

  /** Runs an edit under the lock, and then notifies the listener if the names changed. */
  private void editAndNotify(Runnable edit) {
    boolean changed;
    synchronized (this) {
      Set<String> before = names();
      edit.run();
      changed = !before.equals(names());
    }
    if (changed) {
      onChange.run();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    for (Directory directory : directories) {
      if (directory.watcher != null) {
        directory.watcher.close();
      }
    }
  }

  private record InstanceKey(String name, String id) {}

  /** Watches the {@code PREFIX/NAME/ID} keys under one prefix. */
  private final class Directory implements WatchListener {
    private final String prefix;
    private final Map<String, Set<String>> idsByName = new HashMap<>();
    private volatile Set<String> names = Set.of();
    private volatile boolean failing;
    private @Nullable Watcher watcher;

    Directory(String prefix) {
      this.prefix = prefix;
    }

    CompletableFuture<Void> watch() {
      synchronized (ServiceNames.this) {
        if (closed) {
          return CompletableFuture.completedFuture(null);
        }
        watcher = client.watch(Watch.prefix(prefix).withLastKnownListing(), this);
        return watcher.ready().whenComplete((listed, failure) -> report(failure));
      }
    }

    Get spanOf(Set<String> wanted) {
      List<Bytes> prefixes = wanted.stream().map(name -> Bytes.of(prefix + name + "/")).toList();
      Bytes end = KeyRange.prefix(Collections.max(prefixes)).end();
      return Get.of(KeyRange.between(Collections.min(prefixes), end)).keysOnly();
    }

    Optional<InstanceKey> parse(Bytes key) {
      String[] path = key.toString().substring(prefix.length()).split("/", -1);
      return path.length == 2 && isSegment(path[0]) && isSegment(path[1])
          ? Optional.of(new InstanceKey(path[0], path[1]))
          : Optional.empty();
    }

    @Override
    public void onUpdate(WatchUpdate update) {
      failing = false;
      Set<String> emptied = new HashSet<>();
      for (WatchEvent event : update.events()) {
        InstanceKey key = parse(event.key()).orElse(null);
        if (key == null) {
          continue;
        }
        Set<String> ids = idsByName.computeIfAbsent(key.name, name -> new HashSet<>());
        if (event.type() == WatchEvent.Type.PUT) {
          ids.add(key.id);
        } else {
          ids.remove(key.id);
          if (idsByName.remove(key.name, Set.of())) {
            emptied.add(key.name);
          }
        }
      }
      if (!emptied.isEmpty() || !names.equals(idsByName.keySet())) {
        editAndNotify(() -> updateNames(emptied));
      }
    }

    private void updateNames(Set<String> emptied) {
      Set<String> missing = new HashSet<>(names);
      missing.addAll(emptied);
      names = Set.copyOf(idsByName.keySet());
      directories.forEach(directory -> missing.removeAll(directory.names));
      if (!missing.isEmpty()) {
        unconfirmed.addAll(missing);
        directories.forEach(directory -> unconfirmed.removeAll(directory.names));
        var _ = refresh(() -> readSpanOf(unconfirmed));
      }
    }

    @Override
    public void onError(MooringException error) {
      if (error.reason() != Reason.CLOSED) {
        report(error);
        idsByName.clear(); // The next watch lists all keys again.
        CompletableFuture.delayedExecutor(
                isDenial(error) ? DENIED_RETRY_DELAY_S : RETRY_DELAY_S, TimeUnit.SECONDS)
            .execute(this::watchAgain);
      }
    }

    private void watchAgain() {
      var _ = watch();
    }

    private void report(@Nullable Throwable failure) {
      if (failure != null && !failing) {
        failing = true;
        LOG.log(
            isDenial(failure) ? Level.INFO : Level.WARNING,
            "Cannot list the services under " + prefix + "; retrying: " + failure.getMessage());
      }
    }
  }

  private static boolean isDenial(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof MooringException error && error.reason() == Reason.PERMISSION_DENIED;
  }

  private static boolean isSegment(String text) {
    return !text.isEmpty() && text.chars().noneMatch(Character::isISOControl);
  }
}

package io.mooring.client.spring;

import io.mooring.client.Get;
import io.mooring.client.GetResult;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.TxnResult;
import io.mooring.client.spring.ConfigSnapshot.Store;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.context.aot.AbstractAotProcessor;

/** Reads the imported directories from Mooring at startup, and logs what it found. */
final class ConfigReader implements ConfigImport.Reader {

  /**
   * The result of the import at startup.
   *
   * @param directories all imported directories, including those that could not be read
   * @param optional whether every location is optional
   */
  record Imported(
      ConfigSettings settings,
      ConfigLayout layout,
      Set<String> directories,
      ConfigSnapshot snapshot,
      boolean optional) {}

  private final Function<ConfigImport.Request, ConfigSettings> findSettings;
  private final Set<String> directories = new LinkedHashSet<>();
  private @Nullable ConfigSettings settings;
  private @Nullable ConfigLayout layout;
  private ConfigSnapshot snapshot = ConfigSnapshot.EMPTY;
  private boolean optional = true;

  /** Whether a read has found a partitioned replica, after which no read waits for a leader. */
  private boolean partitioned;

  ConfigReader(Function<ConfigImport.Request, ConfigSettings> findSettings) {
    this.findSettings = findSettings;
  }

  @Override
  public Map<String, List<KeyValue>> read(ConfigImport.Request request) {
    if (settings == null) {
      settings = findSettings.apply(request);
    }
    if (!settings.enabled()) {
      request.log().info("Skipping the Mooring config import because mooring.enabled is false");
      return Map.of();
    }
    layout = ConfigLayout.of(settings, request, layout);
    List<String> paths = layout.directories(request.name());
    directories.addAll(paths);
    optional &= request.optional();

    MooringProperties properties = settings.properties();
    try (MooringClient client = properties.newClient(null)) {
      Store store = gets -> readAtStartup(client, properties, gets);
      try {
        ConfigSnapshot read = ConfigSnapshot.read(store, layout, paths, snapshot);
        if (partitioned) {
          request
              .log()
              .warn(
                  "The Mooring read replica has no leader; starting with its last known"
                      + " configuration, which may be stale");
        }
        report(read, layout, properties, request.log());
        snapshot = snapshot.merge(read);
      } catch (MooringException e) {
        boolean denied = e.reason() == Reason.PERMISSION_DENIED;
        warnOrThrow(e, denied ? findDeniedPaths(store, paths) : paths, properties, request);
      }
    }
    return snapshot.select(layout, request.name());
  }

  /** Reads the current data, or else the last known data of a {@link PartitionedReplica}. */
  private List<GetResult> readAtStartup(
      MooringClient client, MooringProperties properties, List<Get> gets) {
    if (!partitioned) {
      CompletableFuture<TxnResult> current = client.execute(Store.transaction(gets));
      partitioned = PartitionedReplica.blocks(current, client, properties);
      if (!partitioned) {
        return Store.results(gets, current);
      }
      current.cancel(false);
    }
    return Store.of(client).read(gets.stream().map(Get::serializable).toList());
  }

  /** Returns the import settings, or null if the application has no Mooring import. */
  @Nullable ConfigSettings settings() {
    return settings;
  }

  /** Returns the result of the import, which must be enabled. */
  Imported imported() {
    return new Imported(
        Objects.requireNonNull(settings),
        Objects.requireNonNull(layout),
        directories,
        snapshot,
        optional);
  }

  private static void report(
      ConfigSnapshot read, ConfigLayout layout, MooringProperties properties, Log log) {
    for (ConfigSnapshot.Malformed document : read.malformed()) {
      if (document.lastGood() == null) {
        throw new ConfigRejection(document.reason() + ", and it has no valid earlier version");
      }
      log.warn("Invalid configuration in Mooring: " + document);
    }
    List<String> contents = new ArrayList<>();
    read.directories()
        .forEach((path, keys) -> {
          contents.add(path + " " + summary(path, keys));
          for (String key : layout.misleadingNames(keys)) {
            log.warn(
                ConfigRejection.printable(key)
                    + " applies to all profiles. To target one profile, name the document"
                    + " application-PROFILE, or use the application or directory name in place"
                    + " of \"application\"");
          }
        });
    log.info(
        ConfigRejection.printable(
            "Imported configuration from Mooring at %s, revision %s: %s"
                .formatted(properties.endpoints(), read.revision(), String.join(", ", contents))));
  }

  /** Lists the documents by name and counts the other keys. */
  private static String summary(String directory, List<KeyValue> keys) {
    List<String> parts = new ArrayList<>();
    for (KeyValue keyValue : keys) {
      if (ConfigDocuments.isDocument(keyValue.key().toString())) {
        parts.add(keyValue.key().toString().substring(directory.length()));
      }
    }
    int others = keys.size() - parts.size();
    if (others > 0) {
      parts.add(others == 1 ? "1 property" : others + " properties");
    }
    return parts.isEmpty() ? "(empty)" : "(" + String.join(", ", parts) + ")";
  }

  /**
   * Finds the denied paths by reading each one separately, because a rejected transaction does not
   * say which read was denied.
   */
  private static List<String> findDeniedPaths(Store store, List<String> paths) {
    List<String> denied = new ArrayList<>();
    for (String path : paths) {
      try {
        var _ = store.read(List.of(Get.prefix(path).countOnly()));
      } catch (MooringException e) {
        if (e.reason() != Reason.PERMISSION_DENIED) {
          return paths;
        }
        denied.add(path);
      }
    }
    return denied.isEmpty() ? paths : denied;
  }

  private static void warnOrThrow(
      MooringException error,
      List<String> paths,
      MooringProperties properties,
      ConfigImport.Request request) {
    String problem =
        "Cannot read the configuration from Mooring: "
            + Diagnosis.of(error, properties, "read " + String.join(" and ", paths));
    if (request.optional()) {
      request.log().warn(problem + ". Starting without it because the import is optional");
    } else if (Boolean.getBoolean(AbstractAotProcessor.AOT_PROCESSING)) {
      // A build machine rarely has access to the cluster. The application imports again at startup.
      request.log().warn(problem + ". Continuing the AOT build without it");
    } else if (Diagnosis.isUnavailable(error, properties)) {
      throw new IllegalStateException(
          problem + ". To start without Mooring, import optional:mooring:", error);
    } else {
      throw new IllegalStateException(problem, error);
    }
  }
}

package io.mooring.client.spring;

import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.spring.ConfigEnvironments.Processed;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;

/**
 * Updates the running application to the environment that it would have after a restart. A reload
 * reads all directories in one transaction, builds the new environment, validates it against the
 * beans, and switches to it. If any step fails, the whole change is rejected and the application
 * keeps its current configuration.
 */
final class ConfigReload implements SmartInitializingSingleton {

  private static final System.Logger LOG = System.getLogger(ConfigReload.class.getName());

  /**
   * The state of the application's configuration.
   *
   * @param revision the revision of the keys in effect; 0 if an optional import has not read
   *     anything yet
   * @param rejected the reasons why the configuration differs from what is stored in Mooring; empty
   *     if they match
   */
  record Status(long revision, List<String> rejected) {}

  private final ConfigurableApplicationContext context;
  private final MooringClient client;
  private final ConfigReader.Imported imported;
  private final ConfigEnvironments environments;
  private final ConfigSwitch switcher;

  private ConfigSnapshot applied;

  /** The post-processors' result for {@link #applied}. Null until they first succeed. */
  private @Nullable Processed processed;

  private volatile Status status;

  ConfigReload(
      ConfigurableApplicationContext context,
      MooringClient client,
      ConfigReader.Imported imported,
      ConfigEnvironments environments,
      PropertyReads reads) {
    this.context = context;
    this.client = client;
    this.imported = imported;
    this.environments = environments;
    switcher = new ConfigSwitch(context, reads);
    applied = imported.snapshot();
    status = new Status(applied.revision(), malformedIn(applied));
  }

  /** Checks the import settings again, because beans can also add property sources. */
  @Override
  public void afterSingletonsInstantiated() {
    imported.settings().requireSameIn(context.getEnvironment());
    switcher.prepare();
    try {
      // Run the post-processors now to learn which sources they add. Otherwise, the source of a
      // file that is deleted before the first reload would never be removed.
      var _ = ensureProcessed();
    } catch (ConfigRejection e) {
      LOG.log(Level.DEBUG, "Cannot prepare for configuration reloads yet: " + e.reason());
    }
  }

  Status status() {
    return status;
  }

  /**
   * Applies any changes made in Mooring, or reports why they were rejected.
   *
   * @throws MooringException if the keys cannot be read
   * @throws ConfigRejection if the change is rejected and the current configuration is kept
   */
  synchronized void update() {
    ConfigSnapshot next = read();
    if (next.changedSince(applied).isEmpty()) {
      accept(next);
    } else {
      var _ = reload(next, false);
    }
  }

  /**
   * Reloads on demand, even if nothing changed in Mooring, because files and other imports may have
   * changed. Like Spring Cloud, this refreshes all beans, since they may depend on more than
   * properties.
   *
   * @return the names of the changed properties
   * @throws ConfigRejection if the change is rejected and the current configuration is kept
   */
  synchronized Set<String> refresh() {
    ConfigSnapshot next;
    try {
      next = read();
    } catch (MooringException e) {
      if (!imported.optional()) {
        throw e;
      }
      next = applied;
    }
    return reload(next, true);
  }

  private ConfigSnapshot read() {
    return ConfigSnapshot.read(
        ConfigSnapshot.Store.of(client), imported.layout(), imported.directories(), applied);
  }

  private Set<String> reload(ConfigSnapshot next, boolean refreshAll) {
    Set<String> keys = next.changedSince(applied);
    String description =
        keys.isEmpty() ? "the refresh" : "the change to " + String.join(", ", keys);
    description += " at revision " + next.revision();
    Set<String> names;
    try {
      names = switchTo(next, refreshAll);
    } catch (RuntimeException e) {
      ConfigRejection rejection =
          new ConfigRejection(
              description + " was rejected: " + ConfigRejection.reasonOf(e),
              e instanceof ConfigRejection cause && cause.isRetryable());
      List<String> rejected = new ArrayList<>(malformedIn(next));
      rejected.add(rejection.reason());
      report(rejected);
      throw rejection;
    }
    LOG.log(
        Level.INFO,
        ConfigRejection.printable("Applied " + description + ". Changed properties: " + names));
    accept(next);
    return names;
  }

  private Set<String> switchTo(ConfigSnapshot next, boolean refreshAll) {
    Processed earlier = ensureProcessed();
    Processed later = process(next);

    List<PropertySource<?>> before =
        context.getEnvironment().getPropertySources().stream().toList();
    List<PropertySource<?>> after = ConfigEnvironments.updatedSources(context, earlier, later);
    ConfigurableEnvironment candidate = ConfigEnvironments.of(after);
    candidate.setActiveProfiles(context.getEnvironment().getActiveProfiles());
    imported.settings().requireSameIn(candidate);
    ConfigValidator.check(context, candidate);

    PropertyChanges properties = PropertyChanges.between(before, earlier, after, later);
    ConfigSwitch.Change change = new ConfigSwitch.Change(before, after, properties, refreshAll);
    if (properties.names().isEmpty() && !refreshAll) {
      switcher.applySilently(change);
    } else {
      switcher.apply(change);
    }
    processed = later;
    return properties.names();
  }

  /**
   * Returns the post-processors' result for the applied snapshot. A reload removes a source only if
   * it is in this result and the post-processors no longer produce it.
   */
  private synchronized Processed ensureProcessed() {
    if (processed == null) {
      processed = process(applied);
    }
    return processed;
  }

  private Processed process(ConfigSnapshot snapshot) {
    try {
      return environments.process(
          context, request -> snapshot.select(imported.layout(), request.name()));
    } catch (RuntimeException e) {
      // Another import, such as Vault, may be temporarily unavailable.
      throw new ConfigRejection(ConfigRejection.reasonOf(e), /* retryable= */ true);
    }
  }

  private void accept(ConfigSnapshot next) {
    applied = next;
    report(malformedIn(next));
  }

  private void report(List<String> rejected) {
    List<String> alreadyReported = status.rejected();
    for (String reason : rejected) {
      if (!alreadyReported.contains(reason)) {
        LOG.log(Level.WARNING, "Keeping the last good configuration: " + reason);
      }
    }
    if (rejected.isEmpty() && !alreadyReported.isEmpty()) {
      LOG.log(Level.INFO, "The configuration is in sync with Mooring again");
    }
    status = new Status(applied.revision(), List.copyOf(rejected));
  }

  private static List<String> malformedIn(ConfigSnapshot snapshot) {
    return snapshot.malformed().stream().map(Object::toString).toList();
  }
}

package io.mooring.client.spring;

import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.internal.NamespaceKeys;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.DeferredLogFactory;

/**
 * {@code spring.config.import=mooring:} imports the directories of all applications and of this
 * one; {@code mooring:NAME} imports one other directory. Each has a variant for each profile.
 */
final class ConfigImport
    implements ConfigDataLocationResolver<ConfigImport.Resource>,
        ConfigDataLoader<ConfigImport.Resource> {

  private static final String PREFIX = "mooring:";
  private static final String SHARED = "application";

  private final Log log;

  ConfigImport(DeferredLogFactory logs) {
    log = logs.getLog(ConfigImport.class);
  }

  /** What one location stands for. */
  static final class Resource extends ConfigDataResource {
    private final MooringProperties properties;
    private final List<String> directories;
    private final List<String> profiles;
    private final boolean mayBeAway;

    private Resource(
        MooringProperties properties,
        List<String> directories,
        List<String> profiles,
        boolean mayBeAway) {
      this.properties = properties;
      this.directories = directories;
      this.profiles = profiles;
      this.mayBeAway = mayBeAway;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Resource that && directories.equals(that.directories);
    }

    @Override
    public int hashCode() {
      return directories.hashCode();
    }

    @Override
    public String toString() {
      return PREFIX + directories;
    }
  }

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(PREFIX);
  }

  /** Nothing is read before the profiles are known. */
  @Override
  public List<Resource> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return List.of();
  }

  @Override
  public List<Resource> resolveProfileSpecific(
      ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
    Binder binder = context.getBinder();
    MooringProperties properties = binder.bindOrCreate("mooring", MooringProperties.class);
    String named = location.getNonPrefixedValue(PREFIX);
    String own =
        properties.config().name() != null
            ? properties.config().name()
            : binder.bind("spring.application.name", String.class).orElse(SHARED);
    if (named.contains(":") || named.contains("/")) {
      throw new IllegalArgumentException(
          "only the name of a directory may follow \"mooring:\"; the members are set by"
              + " mooring.endpoints");
    }
    String root = new NamespaceKeys(properties.namespace()).config();
    Set<String> directories = new LinkedHashSet<>();
    if (binder.bind("mooring.enabled", Boolean.class).orElse(true)) {
      for (String name : named.isEmpty() ? List.of(SHARED, own) : List.of(named)) {
        directories.add(root + name + "/");
        profiles
            .getAccepted()
            .forEach(profile -> directories.add(root + name + "," + profile + "/"));
      }
    }
    return List.of(
        new Resource(
            properties, List.copyOf(directories), profiles.getAccepted(), location.isOptional()));
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, Resource resource) {
    if (resource.directories.isEmpty()) {
      return ConfigData.EMPTY;
    }
    ConfigSource source =
        new ConfigSource(resource.toString(), resource.directories, resource.profiles);
    try (MooringClient client = resource.properties.newClient()) {
      source.load(client.blocking(), log::warn);
    } catch (MooringException e) {
      String problem = "cannot read the configuration from Mooring: " + e.getMessage();
      if (!resource.mayBeAway) {
        throw new IllegalStateException(
            problem + ". Check mooring.endpoints, or import optional:mooring:", e);
      }
      log.warn(problem + "; going on without it until it can be read");
      // Under a new name, so that a refresh does not replace the values that were read before.
      source =
          new ConfigSource(
              resource + " " + UUID.randomUUID(), resource.directories, resource.profiles);
    }
    return new ConfigData(
        List.of(source),
        ConfigData.Option.PROFILE_SPECIFIC,
        ConfigData.Option.IGNORE_PROFILES,
        ConfigData.Option.IGNORE_IMPORTS);
  }
}

package io.mooring.client.spring;

import io.mooring.client.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Implements {@code spring.config.import} for Mooring. The location {@code mooring:} imports the
 * shared directory and the application's own; {@code mooring:NAME} imports the named directory.
 * Each part of each document becomes a separate property source, which Boot activates and merges
 * just as it does for files.
 */
final class ConfigImport
    implements ConfigDataLocationResolver<ConfigImport.Directory>,
        ConfigDataLoader<ConfigImport.Directory> {

  /**
   * The name of the property source that carries a {@link Reader}. Its only property has the same
   * name.
   */
  static final String READER = "mooring-import-reader";

  private static final String PREFIX = "mooring:";

  /**
   * One {@code spring.config.import} location.
   *
   * @param name the text after the {@code mooring:} prefix
   * @param binder a binder for the properties that Boot has loaded so far
   */
  record Request(String name, boolean optional, Binder binder, Profiles profiles, Log log) {}

  /**
   * Supplies the keys, from Mooring at startup and from a {@link ConfigSnapshot} during a reload.
   */
  interface Reader {
    /**
     * Returns the keys in each directory. Later directories and documents override earlier ones.
     */
    Map<String, List<KeyValue>> read(Request request);
  }

  private final Log log;

  ConfigImport(DeferredLogFactory logs) {
    log = logs.getLog(ConfigImport.class);
  }

  /**
   * Returns a property source that passes {@code reader} to the import. Boot's bootstrap context
   * would be the usual way, but its package differs between Boot 3 and 4.
   */
  static PropertySource<?> using(Reader reader) {
    return new MapPropertySource(READER, Map.of(READER, reader));
  }

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(PREFIX);
  }

  /** Resolves nothing, because the keys cannot be read until the profiles are known. */
  @Override
  public List<Directory> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return List.of();
  }

  @Override
  public List<Directory> resolveProfileSpecific(
      ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
    String name = location.getNonPrefixedValue(PREFIX);
    if (name.contains(":") || name.contains("/")) {
      throw new IllegalArgumentException(
          "invalid config import: \"mooring:\" may only be followed by a directory name; set the"
              + " member addresses in mooring.endpoints");
    }
    Binder binder = context.getBinder();
    // No reader is registered if config data is loaded without a SpringApplication.
    Reader reader =
        binder
            .bind(READER, Reader.class)
            .orElseGet(() -> new ConfigReader(request -> ConfigSettings.of(request.binder())));

    List<Directory> directories = new ArrayList<>();
    reader
        .read(new Request(name, location.isOptional(), binder, profiles, log))
        .forEach((path, keys) -> directories.add(new Directory(path, keys)));
    // Boot treats a location that resolves to no resources as missing.
    return directories.isEmpty() ? List.of(new Directory(name, List.of())) : directories;
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, Directory directory) {
    return new ConfigData(
        ConfigDocuments.sources(directory.path, directory.keys),
        ConfigData.Option.PROFILE_SPECIFIC,
        ConfigData.Option.IGNORE_PROFILES,
        ConfigData.Option.IGNORE_IMPORTS);
  }

  /**
   * An imported directory. Equality is based on the path, so Boot loads a directory only once even
   * if several locations refer to it.
   */
  static final class Directory extends ConfigDataResource {
    private final String path;
    private final List<KeyValue> keys;

    private Directory(String path, List<KeyValue> keys) {
      this.path = path;
      this.keys = keys;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Directory that && path.equals(that.path);
    }

    @Override
    public int hashCode() {
      return path.hashCode();
    }

    @Override
    public String toString() {
      return PREFIX + path;
    }
  }
}

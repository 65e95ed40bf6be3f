package io.mooring.client.spring;

import io.mooring.client.KeyValue;
import io.mooring.client.internal.AdapterFormat;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.util.StringUtils;

/**
 * Determines which directories and keys an application imports, and in what order.
 *
 * <p>Document names follow Boot's file naming rules. Config Server is equivalent to Boot with
 * {@code spring.config.name=application,APPLICATION}, so {@code shop.yml} and {@code shop-prod.yml}
 * are recognized too.
 *
 * @param root the namespace's configuration directory
 * @param appDirectoryName the name of the application's own directory
 * @param fileNames the base names that may be followed by a hyphen and a profile, in any directory
 * @param profiles the active profiles; later ones override earlier ones
 * @param importsDefault whether the locations include a plain {@code mooring:}
 */
record ConfigLayout(
    String root,
    String appDirectoryName,
    List<String> fileNames,
    List<String> profiles,
    boolean importsDefault) {

  /**
   * The name of the directory shared by all applications, which is also Boot's default file name.
   */
  static final String SHARED = "application";

  /**
   * Creates the layout for a location. {@code earlier} is the layout for the application's previous
   * location, or null if this is the first.
   */
  static ConfigLayout of(
      ConfigSettings settings, ConfigImport.Request request, @Nullable ConfigLayout earlier) {
    List<String> fileNames = new ArrayList<>(List.of(SHARED, settings.name()));
    request
        .binder()
        .bind("spring.config.name", Bindable.listOf(String.class))
        .ifBound(fileNames::addAll);
    return new ConfigLayout(
        AdapterFormat.configPrefix(settings.properties().namespace()),
        settings.name(),
        fileNames,
        request.profiles().getAccepted(),
        request.name().isEmpty() || (earlier != null && earlier.importsDefault));
  }

  /**
   * Returns the directories for the location {@code mooring:NAME}, in order of increasing
   * precedence.
   */
  List<String> directories(String name) {
    Set<String> directories = new LinkedHashSet<>();
    for (String each : name.isEmpty() ? List.of(SHARED, appDirectoryName) : List.of(name)) {
      directories.add(root + each + "/");
      profiles.forEach(profile -> directories.add(root + each + "," + profile + "/"));
    }
    return List.copyOf(directories);
  }

  /**
   * Drops the documents for inactive profiles and sorts the remaining keys by increasing
   * precedence.
   */
  List<KeyValue> select(List<KeyValue> keys) {
    Comparator<String> order =
        Comparator.<String>comparingInt(this::profileRank)
            .thenComparing(this::sortName)
            .thenComparing(this::isNamedAfterApplication)
            .thenComparingInt(ConfigDocuments::formatRank);
    return keys.stream()
        .filter(keyValue -> profileRank(keyValue.key().toString()) >= 0)
        .sorted(Comparator.comparing(keyValue -> keyValue.key().toString(), order))
        .toList();
  }

  /**
   * Applies Config Server's precedence if the application has a document named after it. In Config
   * Server, the profile outranks the name: {@code application.yml}, {@code shop.yml}, {@code
   * application-prod.yml}, {@code shop-prod.yml}. To match that, each shared profile-specific
   * document moves into the application's directory, just before the application's own documents
   * for that profile.
   *
   * @param directories the keys in each directory, ordered as by {@link #select}
   */
  Map<String, List<KeyValue>> interleave(Map<String, List<KeyValue>> directories) {
    String sharedPath = root + SHARED + "/";
    String appPath = root + appDirectoryName + "/";
    List<KeyValue> appKeys = directories.getOrDefault(appPath, List.of());
    if (!importsDefault
        || appKeys.stream()
            .noneMatch(keyValue -> isNamedAfterApplication(keyValue.key().toString()))) {
      return directories;
    }
    List<KeyValue> shared = new ArrayList<>();
    List<KeyValue> merged = new ArrayList<>();
    for (KeyValue keyValue : directories.getOrDefault(sharedPath, List.of())) {
      (profileRank(keyValue.key().toString()) > 0 ? merged : shared).add(keyValue);
    }
    merged.addAll(appKeys);
    merged.sort(Comparator.comparingInt(keyValue -> profileRank(keyValue.key().toString())));

    Map<String, List<KeyValue>> result = new LinkedHashMap<>(directories);
    result.put(sharedPath, shared);
    result.put(appPath, merged);
    return result;
  }

  /**
   * Returns 0 if the key applies to all profiles, a positive rank for an active profile, and -1 for
   * an inactive one.
   */
  private int profileRank(String key) {
    String profile = profileOf(key);
    if (profile == null) {
      return 0;
    }
    return profiles.contains(profile) ? profiles.indexOf(profile) + 1 : -1;
  }

  /**
   * Returns the name by which a document is sorted. Documents apply in name order, except that one
   * named after the application, such as {@code account.yml}, must not precede {@code
   * application.yml}.
   */
  private String sortName(String key) {
    String name = StringUtils.stripFilenameExtension(key) + ".";
    if (!isNamedAfterApplication(key)) {
      return name;
    }
    String profile = profileOf(key);
    String shared =
        key.substring(0, key.lastIndexOf('/') + 1)
            + SHARED
            + (profile == null ? "." : "-" + profile + ".");
    return name.compareTo(shared) > 0 ? name : shared;
  }

  /**
   * Returns whether a document is named after the application or its directory, ignoring any
   * profile suffix.
   */
  private boolean isNamedAfterApplication(String key) {
    String name = baseNameOf(key);
    return name != null
        && !name.equals(SHARED)
        && (name.equals(appDirectoryName) || name.equals(directoryNameOf(key)));
  }

  private @Nullable String profileOf(String key) {
    String name = baseNameOf(key);
    String stem = stemOf(key);
    return name == null || name.equals(stem) ? null : stem.substring(name.length() + 1);
  }

  /**
   * Returns the longest known base name that matches the document, with or without a profile
   * suffix, or null if there is none.
   */
  private @Nullable String baseNameOf(String key) {
    if (!ConfigDocuments.isDocument(key)) {
      return null;
    }
    String stem = stemOf(key);
    return Stream.concat(fileNames.stream(), Stream.of(directoryNameOf(key)))
        .filter(name -> stem.equals(name) || stem.startsWith(name + "-"))
        .max(Comparator.comparingInt(String::length))
        .orElse(null);
  }

  /** Returns {@code shop} for a key in {@code shop/} or {@code shop,eu/}. */
  private String directoryNameOf(String key) {
    return key.substring(root.length()).split("[,/]", 2)[0];
  }

  /**
   * Returns the documents that look profile-specific but apply to all profiles, such as {@code
   * db-prod.yml} next to {@code db.yml}.
   */
  List<String> misleadingNames(List<KeyValue> keys) {
    List<String> documents =
        keys.stream()
            .map(keyValue -> keyValue.key().toString())
            .filter(ConfigDocuments::isDocument)
            .toList();
    return documents.stream()
        .filter(key -> baseNameOf(key) == null)
        .filter(key -> documents.stream().anyMatch(it -> stemOf(key).startsWith(stemOf(it) + "-")))
        .toList();
  }

  private static String stemOf(String key) {
    return StringUtils.stripFilenameExtension(key.substring(key.lastIndexOf('/') + 1));
  }
}

package io.mooring.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;

/** Reads configurations from command lines. */
public final class ConfigTestKit {

  static final Set<String> ENGINES = Set.of("memory", "lmdb", "rocksdb");

  private ConfigTestKit() {}

  public static NodeConfig read(String... args) {
    return read(Map.of(), args);
  }

  public static NodeConfig read(Map<String, String> environment, String... args) {
    return NodeConfig.read(settings(environment, args), ENGINES);
  }

  public static Settings settings(Map<String, String> environment, String... args) {
    return Settings.resolve(CommandLineParser.parse(args).flags(), environment);
  }

  public static String file(Path directory, String text) throws Exception {
    Path file = Files.createTempFile(directory, "mooring", ".yml");
    return Files.writeString(file, text).toString();
  }
}

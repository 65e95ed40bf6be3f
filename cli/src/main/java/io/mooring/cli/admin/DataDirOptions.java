package io.mooring.cli.admin;

import io.mooring.cli.command.Invocation;
import io.mooring.cli.process.ProgramInfo;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that locate a stopped member's data directory. */
final class DataDirOptions {

  @Option(
      names = "--config-file",
      paramLabel = "FILE",
      description = "Path to the member's configuration file")
  private @Nullable String configFile;

  @Option(
      names = "--data-dir",
      paramLabel = "DIRECTORY",
      description = "Path to the member's data directory")
  private @Nullable String dataDir;

  NodeConfig readConfig(Invocation invocation) {
    return readConfig(invocation, Map.of());
  }

  /** Reads the configuration, with additional flags that take precedence. */
  NodeConfig readConfig(Invocation invocation, Map<String, String> overrides) {
    Map<String, String> flags = new HashMap<>(overrides);
    if (configFile != null) {
      flags.put("config-file", configFile);
    }
    if (dataDir != null) {
      flags.put("data-dir", dataDir);
    }
    Settings settings = Settings.resolve(flags, invocation.environment());
    NodeConfig config = NodeConfig.readOffline(settings, ProgramInfo.engineNames());
    invocation.warnAboutUnknownSettings(config);
    return config;
  }
}

package io.mooring.config;

import io.mooring.config.NodeConfig.Logs;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;

/** Reads the logging and metrics settings. */
final class LogSettings {

  private static final List<String> LEVELS =
      List.of("debug", "info", "warn", "warning", "error", "dpanic", "panic", "fatal");

  private LogSettings() {}

  static Logs read(Settings settings) {
    settings.get("logger").oneOf(List.of("zap"));
    List<String> outputs = readOutputs(settings.get("log-outputs"));
    return new Logs(
        readLevel(settings.get("log-level")),
        readFormat(settings.get("log-format")),
        outputs,
        isExtensive(settings.get("metrics")),
        new Logs.SlowThresholds(
            settings.get("warning-unary-request-duration").durationOrDefaultNs(),
            settings.get("warning-apply-duration").durationOrDefaultNs()),
        LogRotation.read(settings, outputs));
  }

  private static String readLevel(Setting setting) {
    String level = setting.oneOf(LEVELS);
    return switch (level) {
      case "warning" -> "WARN";
      // Log4j has a single level above ERROR, where zap has three.
      case "dpanic", "panic" -> "FATAL";
      default -> level.toUpperCase(Locale.ROOT);
    };
  }

  private static Logs.Format readFormat(Setting setting) {
    String format = setting.oneOf(List.of("auto", "json", "console"));
    return Logs.Format.valueOf(format.toUpperCase(Locale.ROOT));
  }

  private static boolean isExtensive(Setting setting) {
    boolean extensive = setting.text().equalsIgnoreCase("extensive");
    if (!extensive && !setting.text().equalsIgnoreCase("basic")) {
      setting.warn("is neither basic nor extensive; using basic");
    }
    return extensive;
  }

  private static List<String> readOutputs(Setting setting) {
    List<String> outputs =
        setting.list().stream().map(text -> parseOutput(setting, text)).distinct().toList();
    return outputs.isEmpty() ? List.of("stderr") : outputs;
  }

  private static String parseOutput(Setting setting, String text) {
    String destination = text.startsWith("file:") ? pathOfUrl(setting, text) : text;
    return switch (destination) {
      // systemd sends a service's standard error to the journal.
      case "default", "systemd/journal" -> "stderr";
      // Under systemd these are sockets, which cannot be opened as files.
      case "/dev/stderr" -> "stderr";
      case "/dev/stdout" -> "stdout";
      default -> destination;
    };
  }

  private static String pathOfUrl(Setting setting, String text) {
    try {
      URI url = new URI(text);
      boolean local = url.getAuthority() == null || url.getAuthority().equals("localhost");
      if (local && url.getPath() != null && !url.getPath().isEmpty()) {
        return url.getPath();
      }
    } catch (URISyntaxException e) {
      // Reported below.
    }
    throw setting.invalid("a file URL must have the form file:///var/log/mooring.log");
  }
}

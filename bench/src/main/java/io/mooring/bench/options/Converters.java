package io.mooring.bench.options;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.EngineOption;
import io.mooring.loadclient.Endpoint;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The types and valid ranges of options. An option has the same type in every workload that
 * declares it. A converter rejects a value with an {@link IllegalArgumentException} that says what
 * is allowed, and {@link RawOptions} adds the option's name.
 */
final class Converters {

  private static final Duration MIN_DURATION = Duration.ofMillis(100);
  private static final Duration MAX_DURATION = Duration.ofHours(1);
  private static final Duration MAX_DELAY = Duration.ofMillis(100);
  private static final EngineOption<Long> SIZE = EngineOption.bytes("size", "", 10, 1 << 20);
  private static final EngineOption<Long> QUOTA =
      EngineOption.bytes("quota", "", 8 << 20, 1L << 40);

  /** An option's parser, and the label of its parameter in the help. */
  private record Type(String label, Function<String, ?> parser) implements ITypeConverter<Object> {
    @Override
    public Object convert(String text) {
      return parser.apply(text);
    }
  }

  private final HostApplication program;

  Converters(HostApplication program) {
    this.program = program;
  }

  /** Returns a copy of an option with its converter and its parameter label for the help. */
  OptionSpec typed(OptionSpec option) {
    OptionSpec.Builder typed = option.toBuilder();
    @Nullable Type type = typeOf(option);
    if (type != null) {
      typed.paramLabel(type.label).converters(type);
    }
    return typed.build();
  }

  /** Returns an option's type, or null for a boolean flag or a plain string. */
  private @Nullable Type typeOf(OptionSpec option) {
    Class<?> declared = option.auxiliaryTypes()[0];
    if (declared.isEnum()) {
      return new Type(option.paramLabel(), text -> parseEnum(declared, text));
    }
    return switch (option.longestName()) {
      case "--keys" -> intType(10, 100_000_000);
      case "--leases" -> intType(1, 100_000_000);
      case "--clients", "--watchers", "--versions" -> intType(1, 100_000);
      case "--instances", "--max-instances" -> intType(1, 10_000_000);
      case "--rate" -> intType(0, 10_000_000);
      case "--members" -> intType(1, 7);
      case "--replicas" -> intType(0, 16);
      case "--rounds" -> intType(1, 100);
      case "--threads" -> intType(1, 64);
      case "--seconds", "--warm-up", "--idle" ->
          declared == int.class
              ? new Type("TIME", text -> (int) Math.ceil(parseSeconds(text)))
              : new Type("TIME", this::parseSeconds);
      case "--peer-delay" -> new Type("TIME", this::parseDelayNs);
      case "--compaction" -> new Type("TIME", text -> text.equals("off") ? 0 : parseSeconds(text));
      case "--value-size" -> new Type("SIZE", text -> SIZE.parse(text).intValue());
      case "--quota" -> new Type("SIZE", QUOTA::parse);
      case "--from" -> new Type("BACKUP", Path::of);
      case "--peer" -> new Type("FILE", Converters::parseInputFile);
      case "--output", "--markdown" -> new Type("FILE", Converters::parseOutputFile);
      case "--data-dir" -> new Type("DIRECTORY", Converters::parseDirectory);
      case "--against" -> new Type("etcd", Converters::findEtcd);
      case "--engines" -> new Type("A,B", EngineChoice::parse);
      case "--endpoints" -> new Type("URL,...", Endpoint::parse);
      case "--like" -> new Type("URL", Endpoint::parse);
      default -> null;
    };
  }

  private static Type intType(int min, int max) {
    return new Type("N", text -> parseInt(text, min, max));
  }

  private static int parseInt(String text, int min, int max) {
    try {
      int number = Integer.parseInt(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Rejected below, with the same message as an out-of-range number.
    }
    throw new IllegalArgumentException("must be an integer from %s to %s".formatted(min, max));
  }

  /** Finds an enum constant by its lowercase name. */
  private static <T> T parseEnum(Class<T> type, String text) {
    List<String> words = new ArrayList<>();
    for (T constant : type.getEnumConstants()) {
      String word = constant.toString().toLowerCase(Locale.ROOT);
      if (word.equals(text)) {
        return constant;
      }
      words.add(word);
    }
    String last = words.removeLast();
    throw new IllegalArgumentException(
        "must be %s or %s".formatted(String.join(", ", words), last));
  }

  /**
   * Parses a duration or a number of seconds. A workload that samples once per second declares its
   * option as an {@code int}, and gets the value rounded up to whole seconds.
   */
  private double parseSeconds(String text) {
    @Nullable Duration time = program.parseDuration(text.matches("[0-9.]+") ? text + "s" : text);
    if (time == null || time.compareTo(MIN_DURATION) < 0 || time.compareTo(MAX_DURATION) > 0) {
      throw new IllegalArgumentException("must be a duration from 0.1s to 1h, such as 0.5s or 2m");
    }
    return time.toNanos() / 1e9;
  }

  private long parseDelayNs(String text) {
    @Nullable Duration time = program.parseDuration(text);
    if (time == null || time.isNegative() || time.compareTo(MAX_DELAY) > 0) {
      throw new IllegalArgumentException("must be a duration of up to 100ms, such as 2ms");
    }
    return time.toNanos();
  }

  /** Parses the path of a readable file. */
  private static Path parseInputFile(String text) {
    Path file = Path.of(text);
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw new IllegalArgumentException(
          "cannot read %s: %s".formatted(text, unreadableReason(file)));
    }
    return file;
  }

  private static String unreadableReason(Path file) {
    if (Files.isDirectory(file)) {
      return "it is a directory";
    }
    return Files.exists(file) ? "permission denied" : "no such file";
  }

  /** Parses the path of a file whose directory is writable. */
  private static Path parseOutputFile(String text) {
    Path file = Path.of(text);
    @Nullable Path directory = file.toAbsolutePath().getParent();
    if (directory == null || !Files.isWritable(directory)) {
      throw new IllegalArgumentException(
          "cannot write " + text + ": its directory does not exist or is not writable");
    }
    return file;
  }

  /** Parses the path of a writable directory. */
  private static Path parseDirectory(String text) {
    Path directory = Path.of(text);
    if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
      throw new IllegalArgumentException(text + " is not a writable directory");
    }
    return directory.toAbsolutePath();
  }

  /**
   * Resolves the etcd executable: {@code etcd} searches the PATH, and {@code etcd=FILE} names it.
   */
  private static Path findEtcd(String text) {
    if (!text.equals("etcd") && !text.startsWith("etcd=")) {
      throw new IllegalArgumentException("must be etcd or etcd=/path/to/etcd");
    }
    String program = text.substring(text.indexOf('=') + 1);
    if (program.contains("/") || program.contains(File.separator)) {
      if (!Files.isExecutable(Path.of(program))) {
        throw new IllegalArgumentException(program + " is not an executable file");
      }
      return Path.of(program).toAbsolutePath();
    }
    for (String directory :
        System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
      Path candidate = Path.of(directory, OperatingSystem.executable(program));
      if (!directory.isEmpty() && Files.isExecutable(candidate)) {
        return candidate;
      }
    }
    throw new IllegalArgumentException(
        "etcd was not found on the PATH; use --against etcd=/path/to/etcd");
  }
}

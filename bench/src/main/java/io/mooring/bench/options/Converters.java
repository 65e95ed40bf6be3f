package io.mooring.bench.options;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.EngineOption;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.ITypeConverter;

/**
 * The types of options, with their ranges. Each refuses a text with an {@link
 * IllegalArgumentException} that says what is allowed; {@link Arguments} adds the option's name.
 */
public final class Converters {

  private Converters() {}

  /** Returns what makes these converters for picocli. */
  static IFactory factory(Program program) {
    return new IFactory() {
      @Override
      public <K> K create(Class<K> type) throws Exception {
        return Seconds.class.isAssignableFrom(type)
            ? type.getDeclaredConstructor(Program.class).newInstance(program)
            : CommandLine.defaultFactory().create(type);
      }
    };
  }

  /** Finds the constant of an enum by its name in lower case. */
  static <T> T constant(Class<T> type, String text) {
    List<String> words = new ArrayList<>();
    for (T constant : type.getEnumConstants()) {
      String word = constant.toString().toLowerCase(Locale.ROOT);
      if (word.equals(text)) {
        return constant;
      }
      words.add(word);
    }
    String last = words.remove(words.size() - 1);
    throw new IllegalArgumentException(
        "write %s or %s, not %s".formatted(String.join(", ", words), last, text));
  }

  /** A time of whole seconds, written as a duration or as their number. */
  public static class Seconds implements ITypeConverter<Integer> {
    private static final Duration LONGEST = Duration.ofHours(1);

    private final Program program;

    Seconds(Program program) {
      this.program = program;
    }

    @Override
    public Integer convert(String text) {
      @Nullable Duration time = program.duration(text.matches("[0-9]+") ? text + "s" : text);
      if (time == null
          || time.toSeconds() < 1
          || time.compareTo(LONGEST) > 0
          || time.toNanosPart() > 0) {
        throw new IllegalArgumentException(
            text + " is not a time of whole seconds from 1s to 1h, such as 5s or 2m");
      }
      return (int) time.toSeconds();
    }
  }

  /** A time, or {@code off} for 0. */
  public static final class SecondsOrOff extends Seconds {
    SecondsOrOff(Program program) {
      super(program);
    }

    @Override
    public Integer convert(String text) {
      return text.equals("off") ? 0 : super.convert(text);
    }
  }

  /** The size of a value, which may have a unit as in {@code 4KiB}. */
  public static final class ValueSize implements ITypeConverter<Integer> {
    private static final EngineOption<Long> SIZE = EngineOption.bytes("size", "", 10, 1 << 20);

    @Override
    public Integer convert(String text) {
      try {
        return SIZE.parse(text).intValue();
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(text + " " + e.getMessage(), e);
      }
    }
  }

  /** A file that can be read. */
  public static final class Input implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
      Path file = Path.of(text);
      if (!Files.isReadable(file) || Files.isDirectory(file)) {
        throw new IllegalArgumentException("cannot read %s: %s".formatted(text, whyNot(file)));
      }
      return file;
    }

    private static String whyNot(Path file) {
      if (Files.isDirectory(file)) {
        return "it is a directory";
      }
      return Files.exists(file) ? "permission denied" : "no such file";
    }
  }

  /** A file that can be created. */
  public static final class Output implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
      Path file = Path.of(text);
      @Nullable Path directory = file.toAbsolutePath().getParent();
      if (directory == null || !Files.isWritable(directory)) {
        throw new IllegalArgumentException("cannot write " + text);
      }
      return file;
    }
  }

  /** A directory in which files can be created. */
  public static final class Directory implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
      Path directory = Path.of(text);
      if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
        throw new IllegalArgumentException("no directory to write to: " + text);
      }
      return directory.toAbsolutePath();
    }
  }

  /** The program of etcd: {@code etcd} for that on the PATH, or {@code etcd=FILE}. */
  public static final class Etcd implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
      if (!text.equals("etcd") && !text.startsWith("etcd=")) {
        throw new IllegalArgumentException("write etcd or etcd=/path/of/etcd, not " + text);
      }
      String program = text.substring(text.indexOf('=') + 1);
      if (program.contains("/") || program.contains(File.separator)) {
        if (!Files.isExecutable(Path.of(program))) {
          throw new IllegalArgumentException("no program " + program);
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
          "no etcd on the PATH; name the program: --against etcd=/path/of/etcd");
    }
  }

  /** A whole number within bounds. */
  abstract static class WholeNumber implements ITypeConverter<Integer> {
    private final int least;
    private final int most;

    WholeNumber(int least, int most) {
      this.least = least;
      this.most = most;
    }

    @Override
    public Integer convert(String text) {
      try {
        int number = Integer.parseInt(text);
        if (number >= least && number <= most) {
          return number;
        }
      } catch (NumberFormatException e) {
        // Refused below, like a number out of its range.
      }
      throw new IllegalArgumentException(
          "%s is not a whole number from %s to %s".formatted(text, least, most));
    }
  }

  /** A number of keys. */
  public static final class Keys extends WholeNumber {
    public Keys() {
      super(10, 100_000_000);
    }
  }

  /** A number of versions of a key. */
  public static final class Versions extends WholeNumber {
    public Versions() {
      super(1, 100_000);
    }
  }

  /** A number of leases. */
  public static final class Leases extends WholeNumber {
    public Leases() {
      super(1, 100_000_000);
    }
  }

  /** A number of revisions. */
  public static final class Revisions extends WholeNumber {
    public Revisions() {
      super(1, 100_000_000);
    }
  }

  /** A number of members of a cluster. */
  public static final class Members extends WholeNumber {
    public Members() {
      super(1, 7);
    }
  }

  /** A number of clients or watchers. */
  public static final class Clients extends WholeNumber {
    public Clients() {
      super(1, 100_000);
    }
  }

  /** A number of instances. */
  public static final class Instances extends WholeNumber {
    public Instances() {
      super(1, 10_000_000);
    }
  }

  /** A number of requests a second; 0 stands for the default. */
  public static final class Rate extends WholeNumber {
    public Rate() {
      super(0, 10_000_000);
    }
  }

  /** A number of rounds. */
  public static final class Rounds extends WholeNumber {
    public Rounds() {
      super(1, 100);
    }
  }

  /** A number of threads. */
  public static final class Threads extends WholeNumber {
    public Threads() {
      super(1, 64);
    }
  }
}

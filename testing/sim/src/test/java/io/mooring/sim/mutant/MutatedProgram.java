package io.mooring.sim.mutant;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The program with a planted bug. It compiles the changed class alone, and loads all classes of the
 * program again, so that several programs can run in one process.
 */
final class MutatedProgram implements AutoCloseable {

  private static final String SIMULATOR = "io.mooring.sim.cluster.Simulation";

  /** As in {@code testing/sim/run}, so that the command repeats a seed that has found a bug. */
  private static final long SECONDS = 15;

  private final Loader loader;
  private final Pattern rules;
  private final @Nullable Class<?> scenario;

  /**
   * What the simulator said about a program.
   *
   * @param runs number of seeds up to the one that found the bug; 0 if none did
   * @param problem the broken promise
   */
  record Verdict(int runs, String problem, String text) {}

  private MutatedProgram(Mutant mutant, Loader loader) {
    this.rules = Pattern.compile("\\b(" + mutant.rules + ")\\b");
    this.loader = loader;
    this.scenario = mutant.scenario();
  }

  /**
   * Compiles a program.
   *
   * @param directory for the class files
   */
  static MutatedProgram of(Mutant mutant, Path directory) throws IOException {
    Path classes = mutant.change.compile(directory);
    List<URL> urls = new ArrayList<>();
    urls.add(classes.toUri().toURL());
    for (String entry : SourceChange.classPath().split(File.pathSeparator, -1)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    return new MutatedProgram(mutant, new Loader(urls.toArray(URL[]::new)));
  }

  /**
   * Runs one seed after the other, up to the first that names the bug. A seed in which only a
   * distant consequence of the bug shows does not count.
   */
  Verdict simulate(long firstSeed, int seeds) throws ReflectiveOperationException {
    Verdict other = new Verdict(0, "", "");
    for (int runs = 1; runs <= seeds; runs++) {
      long seed = firstSeed + runs - 1;
      String text = scenario == null ? failureOf(seed) : failureOf(scenario, seed);
      List<String> problems = text.lines().takeWhile(line -> !line.isEmpty()).toList();
      for (String problem : problems) {
        if (rules.matcher(problem).find()) {
          return new Verdict(runs, problem, text);
        }
      }
      other = problems.isEmpty() ? other : new Verdict(0, problems.get(0), text);
    }
    return other;
  }

  /** Returns what the simulator prints about a seed that fails, or an empty text. */
  private String failureOf(long seed) throws ReflectiveOperationException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    int status;
    try {
      Class<?> simulator = loader.loadClass(SIMULATOR);
      Object simulation =
          simulator
              .getConstructor(PrintStream.class, long.class, String.class)
              .newInstance(out, SECONDS, null);
      status =
          (int)
              simulator
                  .getMethod("run", long.class, long.class, long.class)
                  .invoke(simulation, seed, 1L, Long.MAX_VALUE);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("the simulator itself failed", e.getCause());
    }
    return status == 0 ? "" : bytes.toString(StandardCharsets.UTF_8);
  }

  private String failureOf(Class<?> run, long seed) throws ReflectiveOperationException {
    try {
      loader.loadClass(run.getName()).getMethod("of", long.class).invoke(null, seed);
      return "";
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof AssertionError broken) {
        return String.valueOf(broken.getMessage());
      }
      throw new IllegalStateException("the simulator itself failed", e.getCause());
    }
  }

  @Override
  public void close() throws IOException {
    loader.close();
  }

  /** Loads the program's handwritten classes itself, and takes all others from the process. */
  private static final class Loader extends URLClassLoader {
    Loader(URL[] urls) {
      super(urls, MutatedProgram.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      boolean generated = name.startsWith("io.mooring.api.") && !name.contains(".storage.");
      if (!name.startsWith("io.mooring.") || generated) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
      }
    }
  }
}

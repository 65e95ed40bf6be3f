package io.mooring.testkit.internal;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.net.URISyntaxException;
import java.nio.charset.Charset;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs a cluster's driver, and therefore all its members, in a child JVM. See {@link ChildMain}.
 */
final class ChildServer implements DriverHost {

  /**
   * Startup time matters more than peak performance. The user's options come later and take
   * precedence.
   */
  private static final List<String> DEFAULT_OPTIONS =
      List.of("-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError");

  /** These variables would pass the test's agents and debugger port on to the child. */
  private static final List<String> OPTION_VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

  private static final int MAX_OUTPUT_CHARS = 16 << 10;

  private final Path stderrFile;
  private final Process process;
  private final ChildProtocol child;
  private final StringBuilder output = new StringBuilder();

  /**
   * Starts the JVM.
   *
   * @param directory the cluster's directory, which also holds the child's temporary files
   */
  ChildServer(Path serverJar, Path directory, List<String> jvmOptions) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(DEFAULT_OPTIONS);
    command.add("-Djava.io.tmpdir=" + directory);
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", kitLocation(), ChildMain.class.getName(), serverJar.toString()));
    stderrFile = directory.resolve("stderr");
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(stderrFile.toFile());
    OPTION_VARIABLES.forEach(builder.environment()::remove);
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new IllegalStateException("cannot start the child JVM: " + e.getMessage(), e);
    }
    child =
        new ChildProtocol(process.getInputStream(), process.getOutputStream(), this::appendOutput);
  }

  @Override
  public @Nullable Object call(Method method, Object[] arguments) {
    List<String> call = new ArrayList<>(List.of(method.getName()));
    for (Object argument : arguments) {
      WordCodec.write(argument, call);
    }
    Iterator<String> reply = exchange(call);
    Type result = method.getGenericReturnType();
    return switch (reply.next()) {
      case ChildProtocol.RETURNED ->
          result.equals(void.class) ? null : WordCodec.read(result, reply);
      case ChildProtocol.REJECTED -> throw new IllegalArgumentException(reply.next());
      default -> throw new IllegalStateException(reply.next());
    };
  }

  /** Kills the child, which has nothing to save because its files are about to be deleted. */
  @Override
  public void release() {
    process.destroyForcibly().onExit().join();
  }

  private Iterator<String> exchange(List<String> call) {
    try {
      try {
        child.send(call);
      } catch (IOException e) {
        // The child has exited. Its last output, read below, explains why.
      }
      Iterator<String> reply = child.receive();
      if (reply != null) {
        return reply;
      }
      int status = process.onExit().join().exitValue();
      appendOutput(new String(Files.readAllBytes(stderrFile), Charset.defaultCharset()));
      throw new IllegalStateException(
          "the child JVM exited with status " + status + "\n" + output.toString().strip());
    } catch (IOException e) {
      throw new IllegalStateException("the connection to the child JVM failed: " + e, e);
    }
  }

  private void appendOutput(String text) {
    output.append(text).append('\n');
    output.delete(0, Math.max(0, output.length() - MAX_OUTPUT_CHARS));
  }

  private static String kitLocation() {
    CodeSource source = ChildMain.class.getProtectionDomain().getCodeSource();
    String problem =
        "running in a child process requires the test kit to be a file on the class path";
    if (source == null || source.getLocation() == null) {
      throw new IllegalStateException(problem);
    }
    try {
      return Path.of(source.getLocation().toURI()).toFile().getPath();
    } catch (URISyntaxException | FileSystemNotFoundException | UnsupportedOperationException e) {
      throw new IllegalStateException(problem + ", not at " + source.getLocation(), e);
    }
  }
}

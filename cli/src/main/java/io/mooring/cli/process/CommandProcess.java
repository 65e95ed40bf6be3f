package io.mooring.cli.process;

import io.mooring.cli.command.Invocation;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.logging.LogManager;

/** A process that runs one command and nothing else. */
public final class CommandProcess implements Invocation.Host {

  /** The bits of a file's mode that hold its type, and the type of a character device. */
  private static final int S_IFMT = 0xf000;

  private static final int S_IFCHR = 0x2000;

  private final Supplier<Optional<String>> defaultEndpoints;

  /** Creates the host, which asks for the default endpoints only if a command needs them. */
  public CommandProcess(Supplier<Optional<String>> defaultEndpoints) {
    this.defaultEndpoints = defaultEndpoints;
  }

  @Override
  public Optional<String> defaultEndpoints() {
    return defaultEndpoints.get();
  }

  @Override
  public void onStopSignal(Runnable action) {
    Signals.onStop(action);
  }

  /** Keeps the libraries away from Log4j, whose start takes as long as all the rest of a get. */
  @Override
  public void silenceLog() {
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "WARN");
    System.setProperty(
        "vertx.logger-delegate-factory-class-name", "io.vertx.core.logging.JULLogDelegateFactory");
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    LogManager.getLogManager().reset();
  }

  @Override
  public boolean readsTerminal() {
    return isTerminal(0);
  }

  @Override
  public boolean writesTerminal() {
    return isTerminal(1);
  }

  @Override
  @SuppressWarnings("SystemConsoleNull") // where it is never null, readsTerminal decides
  public Optional<String> askPassword(String prompt) {
    Console console = System.console();
    if (console == null || !readsTerminal()) {
      return Optional.empty();
    }
    return Optional.ofNullable(console.readPassword("%s", prompt)).map(String::new);
  }

  /** The JDK only tells whether both the input and the output are terminals. */
  @SuppressWarnings("SystemConsoleNull") // where it is never null, the type of the file decides
  static boolean isTerminal(int descriptor) {
    try {
      String device = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor)).toString();
      return device.matches("/dev/(pts/|tty|console).*");
    } catch (IOException e) {
      return System.console() != null && mayBeDevice(descriptor);
    }
  }

  /** Without /proc, as on macOS: false for a file, a pipe or a socket. */
  private static boolean mayBeDevice(int descriptor) {
    try {
      int mode = (Integer) Files.getAttribute(Path.of("/dev/fd/" + descriptor), "unix:mode");
      return (mode & S_IFMT) == S_IFCHR;
    } catch (IOException | UnsupportedOperationException e) {
      return true;
    }
  }
}

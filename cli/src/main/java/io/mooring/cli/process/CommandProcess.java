package io.mooring.cli.process;

import io.mooring.api.os.CurrentProcess;
import io.mooring.api.os.Signals;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.Console;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.LogManager;

/** The host for a command that has the whole process to itself. */
public final class CommandProcess implements Invocation.Host {

  private final Supplier<Optional<String>> defaultEndpoints;

  /** Creates a host. {@code defaultEndpoints} is called only if a command needs it. */
  public CommandProcess(Supplier<Optional<String>> defaultEndpoints) {
    this.defaultEndpoints = defaultEndpoints;
  }

  @Override
  public int run(Command command, Invocation invocation) {
    if (command instanceof ClientCommand) {
      // The client uses the JDK's sockets and resolver, but Vert.x would still initialize Netty's.
      System.setProperty("io.netty.transport.noNative", "true");
      System.setProperty("vertx.disableDnsResolver", "true");
      // A class archive cannot contain Netty's JFR event classes.
      System.setProperty("io.netty.jfr.enabled", "false");
      return command.run(invocation);
    }
    try (NativeLibraries unpacked = NativeLibraries.createExtractDirectory(Path.of(""))) {
      return command.run(invocation);
    }
  }

  @Override
  public Optional<String> defaultEndpoints() {
    return defaultEndpoints.get();
  }

  @Override
  public void onStopSignal(Runnable action) {
    Signals.onStop(action);
  }

  @Override
  public void onTerminationSignal(Consumer<String> handler) {
    Signals.onTermination(handler);
  }

  /** Keeps libraries from initializing Log4j, which would double the run time of a {@code get}. */
  @Override
  public void disableLogging() {
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "WARN");
    System.setProperty(
        "vertx.logger-delegate-factory-class-name", "io.vertx.core.logging.JULLogDelegateFactory");
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    LogManager.getLogManager().reset();
  }

  @Override
  public boolean isStdinTerminal() {
    return CurrentProcess.isTerminal(0);
  }

  @Override
  public boolean isStdoutTerminal() {
    return CurrentProcess.isTerminal(1);
  }

  @Override
  @SuppressWarnings("SystemConsoleNull") // on JDKs where it is never null, isStdinTerminal decides
  public Optional<String> askPassword(String prompt) {
    Console console = System.console();
    if (console == null || !isStdinTerminal()) {
      return Optional.empty();
    }
    return Optional.ofNullable(console.readPassword("%s", prompt)).map(String::new);
  }
}

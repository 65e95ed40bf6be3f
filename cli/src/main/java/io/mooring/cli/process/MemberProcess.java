package io.mooring.cli.process;

import io.mooring.base.Check;
import io.mooring.base.MemberUrl;
import io.mooring.base.StartupException;
import io.mooring.base.Version;
import io.mooring.config.NodeConfig;
import io.mooring.console.ConsoleUrl;
import io.mooring.member.ClassPreloader;
import io.mooring.member.FatalReason;
import io.mooring.member.Hooks;
import io.mooring.member.RunningMember;
import io.mooring.member.datadir.MemberFolder;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.logging.log4j.core.LoggerContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a member as a standalone process, and manages its banner, logging and exit code. On a
 * signal, the member shuts down cleanly and exits with 0. On a fatal error, even during shutdown,
 * it logs the reason once and exits with 2.
 */
public final class MemberProcess {

  /** The logger name for process-level messages: settings, readiness and exit. */
  static final String LOGGER = "mooring";

  /** The system property that the launcher sets if standard error is a terminal. */
  private static final String TERMINAL_PROPERTY = "mooring.terminal";

  /** The system property that the launcher sets if a {@link RequestWarmUp} is worthwhile. */
  private static final String WARM_UP_PROPERTY = "mooring.warmUp";

  private final PrintStream terminal;
  private final LoggerContext logContext;
  private final Logger log;
  private final SystemdNotifier systemd = new SystemdNotifier(System.getenv("NOTIFY_SOCKET"));
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final CountDownLatch startupFinished = new CountDownLatch(1);
  private volatile @Nullable RunningMember member;

  private MemberProcess(PrintStream terminal, LoggerContext logContext) {
    this.terminal = terminal;
    this.logContext = logContext;
    this.log = LoggerFactory.getLogger(LOGGER);
  }

  /**
   * Starts the member and returns once it is serving clients. The member runs until the process
   * exits.
   *
   * @param notes messages to log once the settings and the data directory have been validated
   * @throws StartupException if the member cannot start
   */
  public static void run(NodeConfig config, List<String> notes, PrintStream terminal) {
    CompletableFuture<MemberProcess> logging = new CompletableFuture<>();
    ClassPreloader.start(MemberFolder.engine(config), "warm-up", logging);
    MemberProcess process = new MemberProcess(terminal, Logging.install(config.logs()));
    logging.complete(process);
    process.start(config, notes);
  }

  private void start(NodeConfig config, List<String> notes) {
    try {
      member =
          RunningMember.start(
              config,
              this::onFatalError,
              abort -> {
                printBanner(config, notes);
                Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(abort), "shutdown"));
              },
              this::onRemoved,
              warmUpHooks(config));
    } catch (RuntimeException e) {
      if (stopping.get()) {
        log.info("{}", e.getMessage());
        return; // the shutdown hook is running, so the process is about to exit
      }
      if (!(e instanceof StartupException)) {
        onFatalError("start", e);
      }
      logContext.close(); // flushes queued log messages

      throw e;
    } finally {
      startupFinished.countDown();
    }
    String ready = "ready to serve client requests (" + StartupClock.elapsedMs() + " ms)";
    log.info("{}", ready);
    Logging.onStartupComplete(logContext);
    systemd.send(SystemdNotifier.READY);
    if (!log.isInfoEnabled() || !config.logs().outputs().contains("stderr")) {
      terminal.println(ready);
    }
    HeapGrowthLimiter.install(
        MemberFolder.engine(config).equals("memory"),
        Check.present(member, "member is missing after startup")::isLargeDeleteRunning,
        this::onFatalError);
  }

  /**
   * Returns the hooks that run the warm-up. A restarting member warms up only while other members
   * can serve its clients and its store leaves enough free heap.
   */
  private Hooks warmUpHooks(NodeConfig config) {
    if (!Boolean.getBoolean(WARM_UP_PROPERTY)) {
      return Hooks.NONE;
    }
    // Nobody is waiting for a new read replica, so it takes as long as a restarting member.
    boolean isNew =
        MemberFolder.format(config.dataDir()) == null && !config.cluster().isReadReplica();
    boolean secure = config.urls().listenClient().stream().anyMatch(MemberUrl::isSecure);
    return new Hooks() {
      @Override
      public void beforeClients(BooleanSupplier othersCanServe) {
        RequestWarmUp.run(
            MemberFolder.engine(config),
            secure ? config.tls().clients().provider() : null,
            isNew ? RequestWarmUp.Length.SHORT : RequestWarmUp.Length.FULL,
            () ->
                !stopping.get()
                    && (isNew || (othersCanServe.getAsBoolean() && RequestWarmUp.fitsHeap())));
        if (stopping.get()) {
          throw new StartupException("stopped during warm-up");
        }
      }
    };
  }

  /**
   * Prints the banner. This runs after all checks, so a rejected startup prints only the error. If
   * the output is a file or pipe, the banner becomes a single log line, so that tools can parse it.
   */
  private void printBanner(NodeConfig config, List<String> notes) {
    String program = "Mooring %s (etcd API %s)".formatted(Version.MOORING, Version.ETCD);
    Map<String, String> entries = bannerEntries(config);
    if (Boolean.getBoolean(TERMINAL_PROPERTY)) {
      terminal.println(program);
      entries.forEach((name, value) -> terminal.printf("  %-15s %s%n", name, value));
    } else {
      List<String> texts = new ArrayList<>();
      entries.forEach((name, value) -> texts.add(name + " " + value));
      log.info("{}: {}", program, String.join("; ", texts));
    }
    for (String note : notes) {
      log.info("{}", note);
    }
    // Show warnings at any log level, since one may concern the variable that set the level.
    for (String warning : config.warnings()) {
      if (log.isWarnEnabled()) {
        log.warn("{}", warning);
      } else {
        terminal.println("mooring: " + warning);
      }
    }
  }

  /** Stops the member. Runs as a shutdown hook, after a signal or removal from the cluster. */
  private void stop(Runnable abort) {
    if (!stopping.compareAndSet(false, true)) {
      return;
    }
    log.info("stopping");
    systemd.send(SystemdNotifier.STOPPING);
    if (startupFinished.getCount() > 0) {
      abort.run();
    }
    awaitStartup();
    RunningMember serving = member;
    if (serving != null) {
      try {
        serving.close();
      } catch (RuntimeException e) {
        onFatalError("stop", e);
      }
    }
    log.info("stopped");
    logContext.close();
  }

  /** Waits until startup has either succeeded, or failed and released its resources. */
  private void awaitStartup() {
    try {
      startupFinished.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Exits with 0. The shutdown hook closes the member. */
  private void onRemoved() {
    log.warn("the member has been permanently removed from the cluster");
    new Thread(() -> System.exit(0), "removed").start();
  }

  /**
   * Halts the process after a bug, a storage failure or corruption. This also applies during
   * shutdown, which would otherwise wait forever for the failed component.
   */
  private void onFatalError(String where, Throwable cause) {
    if (failed.compareAndSet(false, true)) {
      // Java 25's debug agent crashes when an interrupted thread halts the JVM.
      Thread.interrupted();
      try {
        FatalReason reason = FatalReason.of(where, cause);
        if (reason.needsStackTrace()) {
          log.error("failure in {}", where, cause);
        }
        log.error("stopping member after a fatal error: {}", reason.text());
        logContext.close();
      } finally {
        Runtime.getRuntime().halt(2);
      }
    }
  }

  /** Returns the banner's entries in display order. */
  private static Map<String, String> bannerEntries(NodeConfig config) {
    Map<String, String> entries = new LinkedHashMap<>();
    boolean isReplica = config.cluster().isReadReplica();
    entries.put(isReplica ? "read replica" : "member", config.name());
    entries.put("storage engine", MemberFolder.engine(config));
    entries.put("data directory", config.dataDir().toAbsolutePath().normalize().toString());
    entries.put("clients", join(config.urls().listenClient()));
    if (!isReplica) {
      entries.put("peers", join(config.urls().listenPeer()));
    }
    ConsoleUrl.of(config).ifPresent(url -> entries.put("console", url));
    return entries;
  }

  private static String join(List<java.net.URI> urls) {
    return String.join(", ", urls.stream().map(java.net.URI::toString).toList());
  }
}

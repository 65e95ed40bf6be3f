package io.mooring.cli.process;

import io.mooring.base.Check;
import io.mooring.base.MemberUrl;
import io.mooring.base.StartException;
import io.mooring.base.Version;
import io.mooring.config.NodeConfig;
import io.mooring.console.ConsoleUrl;
import io.mooring.member.FatalReason;
import io.mooring.member.Hooks;
import io.mooring.member.RunningMember;
import io.mooring.member.WarmUp;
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
 * A member as a process of its own, with banner, log and exit code. After a signal the member stops
 * cleanly, and the exit code is 0. After a failure that it cannot survive, also one during a stop,
 * the reason is logged once, and the exit code is 2.
 */
public final class MemberProcess {

  /** Name of the logger for the process itself: its settings, its readiness and its exit. */
  static final String LOGGER = "mooring";

  /** System property that the launcher sets when a person reads what the program prints. */
  private static final String TERMINAL = "mooring.terminal";

  /** System property that the launcher sets when a {@link RequestWarmUp} pays. */
  private static final String WARM_UP = "mooring.warmUp";

  private final PrintStream terminal;
  private final LoggerContext logContext;
  private final Logger log;
  private final SystemdNotifier systemd = new SystemdNotifier(System.getenv("NOTIFY_SOCKET"));
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final CountDownLatch started = new CountDownLatch(1);
  private volatile @Nullable RunningMember node;

  private MemberProcess(PrintStream terminal, LoggerContext logContext) {
    this.terminal = terminal;
    this.logContext = logContext;
    this.log = LoggerFactory.getLogger(LOGGER);
  }

  /**
   * Starts the member and returns when it serves; it runs until the process ends.
   *
   * @param notes lines for the log, once the settings and the data directory are usable
   * @throws StartException when the member cannot start
   */
  public static void run(NodeConfig config, List<String> notes, PrintStream terminal) {
    CompletableFuture<MemberProcess> logging = new CompletableFuture<>();
    WarmUp.begin(MemberFolder.engine(config), "warm-up", logging);
    MemberProcess process = new MemberProcess(terminal, Logging.install(config.logs()));
    logging.complete(process);
    process.start(config, notes);
  }

  private void start(NodeConfig config, List<String> notes) {
    try {
      node =
          RunningMember.start(
              config,
              this::fatal,
              abort -> {
                announce(config, notes);
                Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(abort), "shutdown"));
              },
              this::removed,
              hooks(config));
    } catch (RuntimeException e) {
      if (stopping.get()) {
        log.info("{}", e.getMessage());
        return; // the hook ends the process
      }
      if (!(e instanceof StartException)) {
        fatal("start", e);
      }
      logContext.close(); // writes what is queued

      throw e;
    } finally {
      started.countDown();
    }
    String ready = "ready to serve client requests (" + StartClock.elapsedMs() + " ms)";
    log.info("{}", ready);
    Logging.started(logContext);
    systemd.send(SystemdNotifier.READY);
    if (!log.isInfoEnabled() || !config.logs().outputs().contains("stderr")) {
      terminal.println(ready);
    }
    HeapGrowth.limit(
        MemberFolder.engine(config).equals("memory"),
        Check.present(node, "no member after its start")::deletesInBackground,
        this::fatal);
  }

  /**
   * A member that restarts warms up only while others serve its clients, and its store leaves heap.
   */
  private Hooks hooks(NodeConfig config) {
    if (!Boolean.getBoolean(WARM_UP)) {
      return Hooks.NONE;
    }
    boolean isNew = MemberFolder.format(config.dataDir()) == null;
    boolean secure = config.urls().listenClient().stream().anyMatch(MemberUrl::isSecure);
    return new Hooks() {
      @Override
      public void beforeClients(BooleanSupplier othersServe) {
        RequestWarmUp.run(
            MemberFolder.engine(config),
            secure ? config.tls().clients().provider() : null,
            isNew ? RequestWarmUp.Length.SHORT : RequestWarmUp.Length.FULL,
            () ->
                !stopping.get()
                    && (isNew || (othersServe.getAsBoolean() && RequestWarmUp.fitsHeap())));
        if (stopping.get()) {
          throw new StartException("stopped during warm-up");
        }
      }
    };
  }

  /**
   * Prints the banner, after all checks: a refused start prints only the line with the error. In a
   * file or a pipe the banner is a line of the log, for the programs that read it.
   */
  private void announce(NodeConfig config, List<String> notes) {
    String program = "Mooring %s (etcd API %s)".formatted(Version.MOORING, Version.ETCD);
    Map<String, String> facts = facts(config);
    if (Boolean.getBoolean(TERMINAL)) {
      terminal.println(program);
      facts.forEach((name, value) -> terminal.printf("  %-15s %s%n", name, value));
    } else {
      List<String> texts = new ArrayList<>();
      facts.forEach((name, value) -> texts.add(name + " " + value));
      log.info("{}: {}", program, String.join("; ", texts));
    }
    for (String note : notes) {
      log.info("{}", note);
    }
    // One of them may be about the very variable that has set the level.
    for (String warning : config.warnings()) {
      if (log.isWarnEnabled()) {
        log.warn("{}", warning);
      } else {
        terminal.println("mooring: " + warning);
      }
    }
  }

  /** Stops the member. Runs as shutdown hook, after a signal or a removal from the cluster. */
  private void stop(Runnable abort) {
    if (!stopping.compareAndSet(false, true)) {
      return;
    }
    log.info("stopping");
    systemd.send(SystemdNotifier.STOPPING);
    if (started.getCount() > 0) {
      abort.run();
    }
    awaitStart();
    RunningMember serving = node;
    if (serving != null) {
      try {
        serving.close();
      } catch (RuntimeException e) {
        fatal("stop", e);
      }
    }
    log.info("stopped");
    logContext.close();
  }

  /** Waits until the start has succeeded, or has failed and closed everything. */
  private void awaitStart() {
    try {
      started.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends the process with exit code 0; the shutdown hook closes the node. */
  private void removed() {
    log.warn("the member has been permanently removed from the cluster");
    new Thread(() -> System.exit(0), "removed").start();
  }

  /**
   * Ends the process after a defect, a failure of the storage, or corruption. This also happens
   * during a stop, which would otherwise wait for the failed component for ever.
   */
  private void fatal(String where, Throwable cause) {
    if (failed.compareAndSet(false, true)) {
      // Java 25's debug agent crashes when an interrupted thread halts the JVM.
      Thread.interrupted();
      try {
        FatalReason reason = FatalReason.of(where, cause);
        if (reason.defect()) {
          log.error("failure in {}", where, cause);
        }
        log.error("stopping member after a fatal error: {}", reason.text());
        logContext.close();
      } finally {
        Runtime.getRuntime().halt(2);
      }
    }
  }

  /** What the user should recognise in a start, in the order of the lines. */
  private static Map<String, String> facts(NodeConfig config) {
    Map<String, String> facts = new LinkedHashMap<>();
    facts.put("member", config.name());
    facts.put("storage engine", MemberFolder.engine(config));
    facts.put("data directory", config.dataDir().toAbsolutePath().normalize().toString());
    facts.put("clients", join(config.urls().listenClient()));
    facts.put("peers", join(config.urls().listenPeer()));
    ConsoleUrl.of(config).ifPresent(url -> facts.put("console", url));
    return facts;
  }

  private static String join(List<java.net.URI> urls) {
    return String.join(", ", urls.stream().map(java.net.URI::toString).toList());
  }
}

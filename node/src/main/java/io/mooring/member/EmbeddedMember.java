package io.mooring.member;

import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.UpdateMember;
import io.mooring.api.util.Threads;
import io.mooring.base.MemberInfo;
import io.mooring.base.Resources;
import io.mooring.base.StartupException;
import io.mooring.base.Version;
import io.mooring.config.ConfigException;
import io.mooring.config.EmbeddedSettings;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.log.LogConfig;
import io.mooring.machine.Outcome;
import io.mooring.member.bootstrap.PeerUrls;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.datadir.OfflineDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a member embedded in an application, covering its ports, temporary directory, startup
 * and shutdown. Thread-safe.
 *
 * <p>Startup and shutdown each run on a dedicated thread. An application thread could be
 * interrupted, which would close the files that it is using, and Netty and Vert.x would leave
 * thread-local state in it.
 *
 * <pre>{@code
 * NEW --start--> STARTING ---serving---> RUNNING
 *  |                |                       |
 *  +----------------+-----------------------+--stop--> STOPPING
 * }</pre>
 *
 * <p>Only the first stop request takes effect, whatever its {@link StopCause}. Its thread closes
 * whatever was open in the previous state, and then completes {@link #stopped}.
 */
public final class EmbeddedMember {

  /** The minimum memory budget. With less, a request of the default maximum size wouldn't fit. */
  public static final long MIN_MEMORY_BYTES = 32L << 20;

  /** The maximum number of event loops, far more than any machine can use. */
  public static final int MAX_EVENT_LOOPS = 1024;

  /** Limits a Raft log segment to 1/64 of the memory budget, because small members write little. */
  private static final int SEGMENT_DIVISOR = 64;

  /** Segments are preallocated to speed up fsync, so small ones suffice if fsync is disabled. */
  private static final long UNSYNCED_SEGMENT_BYTES = 1 << 20;

  private static final AtomicBoolean PRELOAD_STARTED = new AtomicBoolean();

  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedMember.class);

  /** Notified when a running member stops on its own. Called after everything has been closed. */
  public interface Listener {
    /** Called after a fatal error. */
    void onFatalError(Fault fault);

    /** Called after the member was removed from the cluster. */
    void onRemoved();
  }

  /** A fatal error that stopped the member. */
  public record Fault(FatalReason reason, Throwable cause) {}

  private enum State {
    NEW,
    STARTING,
    RUNNING,
    /** The final state, which remains after everything has been closed. */
    STOPPING
  }

  /** Why a member stops. */
  private enum StopCause {
    /** The application closed it. In-flight calls may finish, and leadership is transferred. */
    CLOSE,
    /** The application stopped it abruptly, or startup failed. */
    KILL,
    /** A fatal error, which stops it immediately. The listener is notified. */
    FAULT,
    /** It was removed from the cluster. Stops like {@link #CLOSE}, and the listener is notified. */
    REMOVAL
  }

  /**
   * The result of a shutdown.
   *
   * @param thread the thread that stopped the member, which is about to exit
   * @param failure the failure during shutdown, or null
   */
  private record StopResult(StopCause cause, Thread thread, @Nullable RuntimeException failure) {}

  private final EmbeddedSettings settings;
  private final Host host;
  private final Listener listener;
  private final AtomicReference<State> state = new AtomicReference<>(State.NEW);

  /** The first fatal error, in any state. */
  private final AtomicReference<@Nullable Fault> fault = new AtomicReference<>();

  /** Completes when startup has finished opening resources, whether or not it succeeded. */
  private final CompletableFuture<Void> opened = new CompletableFuture<>();

  /** Completes when everything has been closed. */
  private final CompletableFuture<StopResult> stopped = new CompletableFuture<>();

  // What startup has created so far.
  private volatile @Nullable Path temporaryDirectory;
  private volatile EmbeddedSettings effectiveSettings;
  private volatile @Nullable MemberInfo info;
  private volatile @Nullable OpenedMember abortable;
  private volatile @Nullable RunningMember member;

  /** Creates a member. Nothing runs until {@link #start} is called. */
  public EmbeddedMember(EmbeddedSettings settings, Resources resources, Listener listener) {
    this(settings, resources, listener, Hooks.NONE);
  }

  /** Creates a member whose environment is controlled by a test. */
  public EmbeddedMember(
      EmbeddedSettings settings, Resources resources, Listener listener, Hooks hooks) {
    this.settings = settings;
    this.effectiveSettings = settings;
    this.listener = listener;
    this.host =
        new Host(
            resources,
            "mooring-" + settings.config().name() + "-",
            settings.config().disk().syncs()
                ? resources.capToHeapFraction(LogConfig.SEGMENT_BYTES, SEGMENT_DIVISOR)
                : UNSYNCED_SEGMENT_BYTES,
            this::fatal,
            this::removed,
            this::isStopping,
            hooks);
  }

  /**
   * Parses and validates settings, using the engines on the class path.
   *
   * @throws IllegalArgumentException if a setting is invalid; the message names the setting and the
   *     rule
   */
  public static EmbeddedSettings settings(Map<String, String> flags) {
    try {
      Engines engines = Engines.find();
      EmbeddedSettings parsed =
          EmbeddedSettings.read(flags, engines.names(), EmbeddedMember::storedEngine);
      engines.configure(parsed.config().engine(), parsed.config()); // validates the engine options
      return parsed;
    } catch (ConfigException | StartupException e) {
      throw new IllegalArgumentException(e.getMessage());
    }
  }

  private static @Nullable String storedEngine(Path dataDir) {
    try {
      FormatFile stored = MemberFolder.format(dataDir);
      return stored == null ? null : stored.engine();
    } catch (StartupException corrupt) {
      return null; // startup will report it
    }
  }

  /**
   * Validates a member's memory budget and event loop count.
   *
   * @throws IllegalArgumentException if either is out of range; the message states the range
   */
  public static Resources resources(long memoryBytes, int eventLoops) {
    long heapBytes = Resources.PROCESS.heapBytes();
    if (memoryBytes < MIN_MEMORY_BYTES || memoryBytes > heapBytes) {
      throw new IllegalArgumentException(
          ("memory budget: %s bytes: must be at least %s (32 MiB) and no larger than the heap size"
                  + " of %s (-Xmx)")
              .formatted(memoryBytes, MIN_MEMORY_BYTES, heapBytes));
    }
    if (eventLoops < 1 || eventLoops > MAX_EVENT_LOOPS) {
      throw new IllegalArgumentException(
          "event loops: " + eventLoops + ": must be between 1 and " + MAX_EVENT_LOOPS);
    }
    return new Resources(memoryBytes, eventLoops);
  }

  /**
   * Starts the member.
   *
   * @return completes when the member is serving. If startup fails, the future fails after
   *     everything has been closed, with a {@link StartupException} unless the cause is a bug
   * @throws IllegalStateException if the member has already been started or stopped
   */
  public CompletableFuture<Void> start() {
    if (!state.compareAndSet(State.NEW, State.STARTING)) {
      throw new IllegalStateException("this member has already been started or closed");
    }
    CompletableFuture<Void> serving = new CompletableFuture<>();
    newThread("start", () -> runStart(serving)).start();
    return serving;
  }

  private void runStart(CompletableFuture<Void> serving) {
    Throwable failure = null;
    Thread preloader =
        PRELOAD_STARTED.getAndSet(true)
            ? null
            : ClassPreloader.start(
                settings.config().engine(),
                host.threadPrefix() + "warm-up",
                CompletableFuture.completedFuture(LOG));
    try {
      open();
    } catch (RuntimeException | Error e) {
      failure = e;
    }
    if (preloader != null) {
      Threads.joinUninterruptibly(preloader);
    }
    opened.complete(null);
    if (failure == null && state.compareAndSet(State.STARTING, State.RUNNING)) {
      serving.complete(null);
      return;
    }
    boolean aborted = !stop(StopCause.KILL);
    StopCause cause = awaitStopped().cause;
    serving.completeExceptionally(aborted || failure == null ? abortError(cause) : failure);
  }

  private StartupException abortError(StopCause cause) {
    Fault fatalError = fault.get();
    if (fatalError == null) {
      return new StartupException(
          cause == StopCause.REMOVAL
              ? "the member has been permanently removed from the cluster"
              : "the member was closed during startup");
    }
    return new StartupException(fatalError.reason.text(), fatalError.cause);
  }

  private void open() {
    Map<String, String> flagOverrides = FreePorts.assignPorts(settings.config());
    if (!settings.hasDataDir()) {
      flagOverrides.put("data-dir", createTemporaryDirectory().toString());
    }
    effectiveSettings = settings.with(flagOverrides);
    NodeConfig config = config();
    settings.notes().forEach(note -> LOG.info("{}", note));
    settings.config().warnings().forEach(warning -> LOG.warn("{}", warning));
    RunningMember serving = MemberStartup.run(config, host, this::onOpened);
    member = serving;
    if (FreePorts.hasPortZero(settings.config().urls().advertisePeer())) {
      publishPeerUrls(serving.core());
    }
    LOG.info(
        "member {} is ready to serve client requests at {}"
            + " (Mooring {}, storage engine {}, data directory {})",
        config.name(),
        config.urls().listenClient(),
        Version.MOORING,
        info().engine(),
        config.dataDir());
  }

  private Path createTemporaryDirectory() {
    try {
      Path created = Files.createTempDirectory("mooring-");
      temporaryDirectory = created;
      return created;
    } catch (IOException e) {
      throw new StartupException("data-dir: cannot create a temporary directory: " + e);
    }
  }

  private void onOpened(OpenedMember built) {
    info = built.info;
    abortable = built;
    if (isStopping()) {
      built.abort(); // a concurrent stop may have found nothing to abort
    }
  }

  /**
   * Updates the member table, which may still have the peer port from an earlier run. A new member
   * couldn't reach this one at that port.
   */
  private static void publishPeerUrls(MemberCore core) {
    long memberId = core.opened.info.memberId();
    List<String> urls = PeerUrls.sortedStrings(core.opened.config.urls().advertisePeer());
    if (core.opened.config.cluster().isReadReplica()
        || core.raft().view().members().list().stream()
            .anyMatch(m -> m.getID() == memberId && m.getPeerURLsList().equals(urls))) {
      return;
    }
    UpdateMember update = UpdateMember.newBuilder().setId(memberId).addAllPeerUrls(urls).build();
    Command command = Command.newBuilder().setByMember(true).setUpdateMember(update).build();
    String action = "publishing the peer URLs " + urls;
    Outcome outcome =
        BlockingFutures.await(
            core.opened.fatal.failOnFatalError(
                core.raft().propose(core.loops().caller(), command, Long.MAX_VALUE)),
            action);
    if (outcome.rejection() != null) {
      throw new StartupException(action + ": " + outcome.rejection().text());
    }
  }

  private void fatal(String where, Throwable cause) {
    FatalReason reason = FatalReason.of(where, cause);
    if (fault.compareAndSet(null, new Fault(reason, cause))) {
      stop(StopCause.FAULT);
      LOG.error(
          "stopping member after a fatal error: {}",
          reason.text(),
          reason.needsStackTrace() ? cause : null);
    }
  }

  private void removed() {
    LOG.warn("the member has been permanently removed from the cluster");
    stop(StopCause.REMOVAL);
  }

  /**
   * Stops the member or aborts its startup, and waits until everything has been closed.
   *
   * @param gracefully whether to let in-flight calls finish and transfer leadership
   * @throws RuntimeException if this call stopped the member and a shutdown step failed
   */
  public void close(boolean gracefully) {
    boolean first = stop(gracefully);
    RuntimeException failure = awaitStopped().failure;
    if (first && failure != null) {
      throw failure;
    }
  }

  /** Begins stopping the member, and returns whether this was the first request. Never blocks. */
  public boolean stop(boolean gracefully) {
    return stop(gracefully ? StopCause.CLOSE : StopCause.KILL);
  }

  private boolean stop(StopCause cause) {
    State before = state.getAndSet(State.STOPPING);
    if (before == State.STOPPING) {
      return false;
    }
    newThread("stop", () -> runStop(before, cause)).start();
    return true;
  }

  private void runStop(State before, StopCause cause) {
    RuntimeException failure = null;
    try {
      CloseSequence closing = new CloseSequence();
      if (before == State.STARTING) {
        abortStartup(closing);
      }
      RunningMember open = member;
      if (open != null) {
        boolean graceful =
            before == State.RUNNING && (cause == StopCause.CLOSE || cause == StopCause.REMOVAL);
        closing.then("stopping the member", graceful ? open::close : open::kill);
      }
      closing.then("deleting the temporary directory", this::deleteTemporaryDirectory);
      if (before == State.RUNNING) {
        reportStopCause(cause);
      }
      closing.throwIfFailed();
    } catch (RuntimeException e) {
      failure = e;
    } finally {
      // The application may keep this object, which must not retain the store.
      abortable = null;
      member = null;
      stopped.complete(new StopResult(cause, Thread.currentThread(), failure));
    }
  }

  private void abortStartup(CloseSequence closing) {
    OpenedMember starting = abortable;
    if (starting != null && !opened.isDone()) {
      closing.then("aborting startup", starting::abort);
    }
    opened.join();
  }

  /**
   * Reports why a running member stopped. The listener isn't notified if the application stopped
   * the member, because the listener might restart it.
   *
   * @throws StartupException after a fatal error, which explains any other shutdown failures
   */
  private void reportStopCause(StopCause cause) {
    Fault fatalError = fault.get();
    if (cause == StopCause.FAULT || cause == StopCause.REMOVAL) {
      newThread(
              "callback",
              fatalError == null ? listener::onRemoved : () -> listener.onFatalError(fatalError))
          .start();
    }
    if (fatalError != null) {
      throw new StartupException(fatalError.reason.text(), fatalError.cause);
    }
  }

  private StopResult awaitStopped() {
    StopResult result = stopped.join();
    Threads.joinUninterruptibly(result.thread);
    return result;
  }

  private void deleteTemporaryDirectory() {
    Path directory = temporaryDirectory;
    if (directory != null) {
      try {
        OfflineDirectory.remove(directory);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Creates a thread that inherits no thread-locals, daemon status or class loader from the
   * application's thread. The member's other threads inherit from this one.
   */
  private Thread newThread(String job, Runnable task) {
    Runnable run =
        () -> {
          host.hooks().onThreadStart();
          task.run();
        };
    Thread thread = new Thread(null, run, host.threadPrefix() + job, 0, false);
    thread.setDaemon(false);
    thread.setContextClassLoader(EmbeddedMember.class.getClassLoader());
    return thread;
  }

  /** Whether the member has finished starting and has not begun to stop. */
  public boolean isRunning() {
    return state.get() == State.RUNNING;
  }

  private boolean isStopping() {
    return state.get() == State.STOPPING;
  }

  /** Returns the first fatal error, or null if there has been none. */
  public @Nullable Fault fault() {
    return fault.get();
  }

  /** Whether the member is running and believes that it is the leader. */
  public boolean isLeader() {
    RunningMember running = running();
    return running != null && running.core().raft().status().leaderId() == info().memberId();
  }

  /**
   * Returns the effective settings. After startup, they have the actual ports and data directory.
   */
  public EmbeddedSettings effectiveSettings() {
    return effectiveSettings;
  }

  /** See {@link #effectiveSettings}. */
  public NodeConfig config() {
    return effectiveSettings.config();
  }

  /**
   * Returns the member and cluster IDs. Remains available after shutdown.
   *
   * @throws IllegalStateException if the member has not yet opened its data directory
   */
  public MemberInfo info() {
    MemberInfo current = info;
    if (current == null) {
      throw new IllegalStateException("the member has not started");
    }
    return current;
  }

  /** Returns the member, or null unless it {@linkplain #isRunning is running}. */
  public @Nullable RunningMember running() {
    return isRunning() ? member : null;
  }
}

package io.mooring.member;

import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.UpdateMember;
import io.mooring.api.util.Threads;
import io.mooring.base.MemberInfo;
import io.mooring.base.Resources;
import io.mooring.base.StartException;
import io.mooring.base.Version;
import io.mooring.config.ConfigException;
import io.mooring.config.EmbeddedSettings;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.Futures;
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
 * One life of a member inside another program: its ports, its temporary directory, its start and
 * its stop. Any thread.
 *
 * <p>Start and stop each have a thread of their own. The program's threads may be interrupted,
 * which would close the files that they are using, and Netty and Vert.x would leave thread-local
 * state in them.
 *
 * <pre>{@code
 * NEW --start--> STARTING --it serves--> RUNNING
 *  |                |                       |
 *  +----------------+-----------------------+--stop--> STOPPING
 * }</pre>
 *
 * <p>Only the first stop counts, whatever its {@link Cause}. Its thread closes what the state
 * before had open, and then completes {@link #ended}.
 */
public final class EmbeddedMember {

  /** With less, a member could not take a request of the usual largest size. */
  public static final long MIN_MEMORY_BYTES = 32L << 20;

  /** Far above what any machine has use for. */
  public static final int MAX_EVENT_LOOPS = 1024;

  /** A segment of the log is this part of the memory budget: a small member writes little. */
  private static final int SEGMENT_PART = 64;

  /** Segments are allocated in advance for the sake of syncs; without those, small ones will do. */
  private static final long UNSYNCED_SEGMENT_BYTES = 1 << 20;

  private static final AtomicBoolean WARM = new AtomicBoolean();

  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedMember.class);

  /** Learns why a member that served has stopped by itself. Called when everything is closed. */
  public interface Listener {
    /** The member has met a fatal fault. */
    void failed(Fault fault);

    /** The cluster has removed the member. */
    void removed();
  }

  /** A fault that the member could not survive. */
  public record Fault(FatalReason reason, Throwable cause) {}

  private enum State {
    NEW,
    STARTING,
    RUNNING,
    /** The last state, also once everything is closed. */
    STOPPING
  }

  /** Why a member stops. */
  private enum Cause {
    /** The program closes it: calls in progress may end, and leadership is transferred. */
    CLOSE,
    /** The program ends it at once, or its start has failed. */
    KILL,
    /** A fatal fault ends it at once. The listener learns of it. */
    FAULT,
    /**
     * The cluster has removed it. It stops as for {@link #CLOSE}, and the listener learns of it.
     */
    REMOVAL
  }

  /**
   * The end of a member's life.
   *
   * @param thread has stopped the member, and is about to exit
   * @param failure what has failed on the way; null for nothing
   */
  private record End(Cause cause, Thread thread, @Nullable RuntimeException failure) {}

  private final EmbeddedSettings settings;
  private final Host host;
  private final Listener listener;
  private final AtomicReference<State> state = new AtomicReference<>(State.NEW);

  /** The first one, in any state. */
  private final AtomicReference<@Nullable Fault> fault = new AtomicReference<>();

  /** Completes when the start opens nothing more, whether it has succeeded or not. */
  private final CompletableFuture<Void> opened = new CompletableFuture<>();

  /** Completes when nothing is open any more. */
  private final CompletableFuture<End> ended = new CompletableFuture<>();

  // What the start has made so far.
  private volatile @Nullable Path temporary;
  private volatile EmbeddedSettings inForce;
  private volatile @Nullable MemberInfo info;
  private volatile @Nullable OpenedMember abortable;
  private volatile @Nullable RunningMember member;

  /** Prepares a member; nothing runs before {@link #start}. */
  public EmbeddedMember(EmbeddedSettings settings, Resources resources, Listener listener) {
    this(settings, resources, listener, Hooks.NONE);
  }

  /** Prepares a member whose surroundings a test controls. */
  public EmbeddedMember(
      EmbeddedSettings settings, Resources resources, Listener listener, Hooks hooks) {
    this.settings = settings;
    this.inForce = settings;
    this.listener = listener;
    this.host =
        new Host(
            resources,
            "mooring-" + settings.config().name() + "-",
            settings.config().disk().syncs()
                ? resources.smaller(LogConfig.SEGMENT_BYTES, SEGMENT_PART)
                : UNSYNCED_SEGMENT_BYTES,
            this::fatal,
            this::removed,
            this::isStopping,
            hooks);
  }

  /**
   * Reads and checks settings, for the engines on the class path.
   *
   * @throws IllegalArgumentException names the setting and the rule that it breaks
   */
  public static EmbeddedSettings settings(Map<String, String> flags) {
    try {
      Engines engines = Engines.find();
      EmbeddedSettings read =
          EmbeddedSettings.read(flags, engines.names(), EmbeddedMember::storedEngine);
      engines.configure(read.config().engine(), read.config()); // checks its options
      return read;
    } catch (ConfigException | StartException e) {
      throw new IllegalArgumentException(e.getMessage());
    }
  }

  private static @Nullable String storedEngine(Path dataDir) {
    try {
      FormatFile stored = MemberFolder.format(dataDir);
      return stored == null ? null : stored.engine();
    } catch (StartException damaged) {
      return null; // the start reports it
    }
  }

  /**
   * Checks a share of the process.
   *
   * @throws IllegalArgumentException names the range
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
   * @return completes when it serves. If it cannot, fails once nothing is open any more, with a
   *     {@link StartException} unless the reason is a defect
   * @throws IllegalStateException if it was started or stopped before
   */
  public CompletableFuture<Void> start() {
    if (!state.compareAndSet(State.NEW, State.STARTING)) {
      throw new IllegalStateException("this member has already been started or closed");
    }
    CompletableFuture<Void> serving = new CompletableFuture<>();
    thread("start", () -> runStart(serving)).start();
    return serving;
  }

  private void runStart(CompletableFuture<Void> serving) {
    Throwable failure = null;
    Thread warmUp =
        WARM.getAndSet(true)
            ? null
            : WarmUp.begin(
                settings.config().engine(),
                host.threadPrefix() + "warm-up",
                CompletableFuture.completedFuture(LOG));
    try {
      open();
    } catch (RuntimeException | Error e) {
      failure = e;
    }
    if (warmUp != null) {
      Threads.joinUninterruptibly(warmUp);
    }
    opened.complete(null);
    if (failure == null && state.compareAndSet(State.STARTING, State.RUNNING)) {
      serving.complete(null);
      return;
    }
    boolean aborted = !stop(Cause.KILL);
    Cause cause = awaitEnd().cause;
    serving.completeExceptionally(aborted || failure == null ? whyAborted(cause) : failure);
  }

  private StartException whyAborted(Cause cause) {
    Fault met = fault.get();
    if (met == null) {
      return new StartException(
          cause == Cause.REMOVAL
              ? "the member has been permanently removed from the cluster"
              : "the member was closed during startup");
    }
    return new StartException(met.reason.text(), met.cause);
  }

  private void open() {
    Map<String, String> chosen = FreePorts.flags(settings.config());
    if (!settings.hasDataDir()) {
      chosen.put("data-dir", createTemporary().toString());
    }
    inForce = settings.with(chosen);
    NodeConfig config = config();
    settings.notes().forEach(note -> LOG.info("{}", note));
    settings.config().warnings().forEach(warning -> LOG.warn("{}", warning));
    RunningMember serving = MemberStart.run(config, host, this::checked);
    member = serving;
    if (FreePorts.hasAnyPort(settings.config().urls().advertisePeer())) {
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

  private Path createTemporary() {
    try {
      Path created = Files.createTempDirectory("mooring-");
      temporary = created;
      return created;
    } catch (IOException e) {
      throw new StartException("data-dir: cannot create a temporary directory: " + e);
    }
  }

  private void checked(OpenedMember built) {
    info = built.info;
    abortable = built;
    if (isStopping()) {
      built.abort(); // the stop may have found nothing to abort
    }
  }

  /**
   * The member table has the peer port of an earlier life, at which no new member would find it.
   */
  private static void publishPeerUrls(MemberCore core) {
    long memberId = core.opened.info.memberId();
    List<String> urls = PeerUrls.texts(core.opened.config.urls().advertisePeer());
    if (core.raft().view().members().list().stream()
        .anyMatch(m -> m.getID() == memberId && m.getPeerURLsList().equals(urls))) {
      return;
    }
    UpdateMember update = UpdateMember.newBuilder().setId(memberId).addAllPeerUrls(urls).build();
    Command command = Command.newBuilder().setByMember(true).setUpdateMember(update).build();
    String action = "publishing the peer URLs " + urls;
    Outcome outcome =
        Futures.await(
            core.opened.fatal.or(
                core.raft().propose(core.loops().caller(), command, Long.MAX_VALUE)),
            action);
    if (outcome.refusal() != null) {
      throw new StartException(action + ": " + outcome.refusal().text());
    }
  }

  private void fatal(String where, Throwable cause) {
    FatalReason reason = FatalReason.of(where, cause);
    if (fault.compareAndSet(null, new Fault(reason, cause))) {
      stop(Cause.FAULT);
      LOG.error(
          "stopping member after a fatal error: {}", reason.text(), reason.defect() ? cause : null);
    }
  }

  private void removed() {
    LOG.warn("the member has been permanently removed from the cluster");
    stop(Cause.REMOVAL);
  }

  /**
   * Stops the member, or ends its start, and waits until nothing is open any more.
   *
   * @param gracefully whether calls in progress may end and leadership is transferred
   * @throws RuntimeException what has failed on the way, if it was this call that stopped the
   *     member
   */
  public void close(boolean gracefully) {
    boolean first = stop(gracefully);
    RuntimeException failure = awaitEnd().failure;
    if (first && failure != null) {
      throw failure;
    }
  }

  /** Begins to stop the member, and returns whether nobody else has. Never blocks. */
  public boolean stop(boolean gracefully) {
    return stop(gracefully ? Cause.CLOSE : Cause.KILL);
  }

  private boolean stop(Cause cause) {
    State before = state.getAndSet(State.STOPPING);
    if (before == State.STOPPING) {
      return false;
    }
    thread("stop", () -> runStop(before, cause)).start();
    return true;
  }

  private void runStop(State before, Cause cause) {
    RuntimeException failure = null;
    try {
      CloseSequence closing = new CloseSequence();
      if (before == State.STARTING) {
        endStart(closing);
      }
      RunningMember open = member;
      if (open != null) {
        boolean graceful =
            before == State.RUNNING && (cause == Cause.CLOSE || cause == Cause.REMOVAL);
        closing.then("stopping the member", graceful ? open::close : open::kill);
      }
      closing.then("deleting the temporary directory", this::deleteTemporary);
      if (before == State.RUNNING) {
        report(cause);
      }
      closing.end();
    } catch (RuntimeException e) {
      failure = e;
    } finally {
      // The program may keep this object, and must not keep the store with it.
      abortable = null;
      member = null;
      ended.complete(new End(cause, Thread.currentThread(), failure));
    }
  }

  private void endStart(CloseSequence closing) {
    OpenedMember starting = abortable;
    if (starting != null && !opened.isDone()) {
      closing.then("aborting startup", starting::abort);
    }
    opened.join();
  }

  /**
   * Reports the end of a member that has served. If the program has stopped it, the listener learns
   * nothing: it might start the member again.
   *
   * @throws StartException after a fault, which explains whatever else has failed
   */
  private void report(Cause cause) {
    Fault met = fault.get();
    if (cause == Cause.FAULT || cause == Cause.REMOVAL) {
      thread("callback", met == null ? listener::removed : () -> listener.failed(met)).start();
    }
    if (met != null) {
      throw new StartException(met.reason.text(), met.cause);
    }
  }

  private End awaitEnd() {
    End end = ended.join();
    Threads.joinUninterruptibly(end.thread);
    return end;
  }

  private void deleteTemporary() {
    Path directory = temporary;
    if (directory != null) {
      try {
        OfflineDirectory.remove(directory);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** The member's threads inherit from this one, which takes nothing over from the program's. */
  private Thread thread(String job, Runnable task) {
    Runnable run =
        () -> {
          host.hooks().threadBegins();
          task.run();
        };
    Thread thread = new Thread(null, run, host.threadPrefix() + job, 0, false);
    thread.setDaemon(false);
    thread.setContextClassLoader(EmbeddedMember.class.getClassLoader());
    return thread;
  }

  /** Whether the member serves: it has started, and its stop has not begun. */
  public boolean isRunning() {
    return state.get() == State.RUNNING;
  }

  private boolean isStopping() {
    return state.get() == State.STOPPING;
  }

  /** The first fatal fault; null without one. */
  public @Nullable Fault fault() {
    return fault.get();
  }

  /** Whether the member runs, and believes that it leads. */
  public boolean isLeader() {
    RunningMember running = running();
    return running != null && running.core().raft().status().leaderId() == info().memberId();
  }

  /** From the start on, the settings with real ports and the real data directory. */
  public EmbeddedSettings settingsInForce() {
    return inForce;
  }

  /** See {@link #settingsInForce}. */
  public NodeConfig config() {
    return inForce.config();
  }

  /**
   * The ids of member and cluster; also after the stop.
   *
   * @throws IllegalStateException before the member has opened its data directory
   */
  public MemberInfo info() {
    MemberInfo known = info;
    if (known == null) {
      throw new IllegalStateException("the member has not started");
    }
    return known;
  }

  /** The member; null unless it {@link #isRunning}. */
  public @Nullable RunningMember running() {
    return isRunning() ? member : null;
  }
}

package io.mooring.member;

import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.UpdateMember;
import io.mooring.base.Check;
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
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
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

  private final EmbeddedSettings settings;
  private final Host host;
  private final Listener listener;
  private final AtomicBoolean begun = new AtomicBoolean();
  private final AtomicReference<@Nullable Thread> stopper = new AtomicReference<>();
  private final AtomicReference<@Nullable Fault> fault = new AtomicReference<>();

  /** Completes when the start has ended, with whether it has succeeded. */
  private final CompletableFuture<Boolean> served = new CompletableFuture<>();

  /** Completes when nothing is open any more, with what has failed on the way. */
  private final CompletableFuture<@Nullable RuntimeException> closed = new CompletableFuture<>();

  private volatile @Nullable Path temporary;
  private volatile EmbeddedSettings inForce;
  private volatile @Nullable MemberInfo info;
  private volatile @Nullable MemberCore core;
  private volatile @Nullable RunningMember node;
  private volatile boolean removed;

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
            () -> stopper.get() != null,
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
          "memory budget: %d bytes: must be at least %d (32 MiB), and at most the heap of %d (-Xmx)"
              .formatted(memoryBytes, MIN_MEMORY_BYTES, heapBytes));
    }
    if (eventLoops < 1 || eventLoops > MAX_EVENT_LOOPS) {
      throw new IllegalArgumentException(
          "event loops: " + eventLoops + ": must be 1 to " + MAX_EVENT_LOOPS);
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
    if (!begun.compareAndSet(false, true)) {
      throw new IllegalStateException("this member was started or closed before");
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
      join(warmUp);
    }
    if (failure == null && stopper.get() == null) {
      served.complete(true);
      serving.complete(null);
      return;
    }
    boolean aborted = !stop(false);
    served.complete(false);
    awaitClosed();
    serving.completeExceptionally(aborted || failure == null ? whyAborted() : failure);
  }

  private StartException whyAborted() {
    Fault met = fault.get();
    if (met == null) {
      return new StartException(
          removed
              ? "the member has been permanently removed from the cluster"
              : "the member was closed before it could serve");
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
    RunningMember serving = RunningMember.start(config, host, this::checked);
    node = serving;
    if (FreePorts.hasAnyPort(settings.config().urls().advertisePeer())) {
      publishPeerUrls(serving.core());
    }
    LOG.info(
        "member {} is ready to serve client requests at {}"
            + " (Mooring {}, storage engine {}, data directory {})",
        config.name(),
        config.urls().listenClient(),
        Version.MOORING,
        serving.core().info().engine(),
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

  private void checked(MemberCore built) {
    info = built.info();
    core = built;
    if (stopper.get() != null) {
      built.abort(); // the stop may have found no core
    }
  }

  /**
   * The member table has the peer port of an earlier life, at which no new member would find it.
   */
  private static void publishPeerUrls(MemberCore core) {
    long memberId = core.info().memberId();
    List<String> urls = PeerUrls.texts(core.config().urls().advertisePeer());
    if (core.raft().view().members().list().stream()
        .anyMatch(m -> m.getID() == memberId && m.getPeerURLsList().equals(urls))) {
      return;
    }
    UpdateMember update = UpdateMember.newBuilder().setId(memberId).addAllPeerUrls(urls).build();
    Command command = Command.newBuilder().setByMember(true).setUpdateMember(update).build();
    String action = "publishing the peer URLs " + urls;
    Outcome outcome =
        Futures.await(
            core.fatal().or(core.raft().propose(core.loops().caller(), command, Long.MAX_VALUE)),
            action);
    if (outcome.refusal() != null) {
      throw new StartException(action + ": " + outcome.refusal().text());
    }
  }

  private void fatal(String where, Throwable cause) {
    FatalReason reason = FatalReason.of(where, cause);
    if (fault.compareAndSet(null, new Fault(reason, cause))) {
      stop(false, true);
      LOG.error("the member stops: {}", reason.text(), reason.defect() ? cause : null);
    }
  }

  private void removed() {
    LOG.warn("the member has been permanently removed from the cluster");
    removed = true;
    stop(true, true);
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
    RuntimeException failure = awaitClosed();
    if (first && failure != null) {
      throw failure;
    }
  }

  /** Begins to stop the member, and returns whether nobody else has. Never blocks. */
  public boolean stop(boolean gracefully) {
    return stop(gracefully, false);
  }

  private boolean stop(boolean gracefully, boolean byItself) {
    Thread thread = thread("stop", () -> runStop(gracefully, byItself));
    if (!stopper.compareAndSet(null, thread)) {
      return false;
    }
    if (begun.compareAndSet(false, true)) {
      served.complete(false);
    }
    thread.start();
    return true;
  }

  /** A member that the program stops tells its listener nothing, which might start it again. */
  private void runStop(boolean gracefully, boolean byItself) {
    CloseSequence closing = new CloseSequence();
    try {
      MemberCore starting = core;
      if (starting != null && !served.isDone()) {
        closing.then("ending the start", starting::abort);
      }
      boolean hasServed = served.join();
      RunningMember running = node;
      if (running != null) {
        closing.then(
            "stopping the member", gracefully && hasServed ? running::close : running::kill);
      }
      closing.then("deleting the temporary directory", this::deleteTemporary);
      Fault met = fault.get();
      if (hasServed && byItself) {
        thread("callback", met == null ? listener::removed : () -> listener.failed(met)).start();
      }
      if (hasServed && met != null) {
        throw new StartException(
            met.reason.text(), met.cause); // it explains whatever else has failed
      }
      closing.end();
    } catch (RuntimeException e) {
      closed.complete(e);
    } finally {
      // The program may keep this object, and must not keep the store with it.
      core = null;
      node = null;
      closed.complete(null);
    }
  }

  private @Nullable RuntimeException awaitClosed() {
    RuntimeException failure = closed.join();
    join(Check.present(stopper.get(), "closed without a stop"));
    return failure;
  }

  /** Waits for a thread that is about to end, whether or not this one is interrupted. */
  private static void join(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void deleteTemporary() {
    Path directory = temporary;
    if (directory != null) {
      try {
        DataDirectory.remove(directory);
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
    return served.getNow(false) && stopper.get() == null;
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
    return isRunning() ? node : null;
  }
}

package io.mooring.member.control;

import io.mooring.api.internalpb.Command;
import io.mooring.config.EmbeddedSettings;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.member.EmbeddedMember;
import io.mooring.member.MemberCore;
import io.mooring.member.RunningMember;
import io.mooring.registry.dns.DnsServer;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One run of a member whose clock, network and disk are controlled by a test. It is the test kit's
 * entry point into a member, and not a supported API: it may change in any release.
 *
 * <p>May be called from any thread except the member's own, but mutating calls must not overlap.
 * The clock, partitions and disk state may be set before startup. Methods that need a running
 * member throw {@link IllegalStateException} if there is none.
 */
public final class ControlledMember implements AutoCloseable {

  private final SimulatedConditions conditions;
  private final EmbeddedMember member;

  /** Actions that run on shutdown to complete pending calls, such as {@link #advance}. */
  private final Set<Runnable> onStop = ConcurrentHashMap.newKeySet();

  private volatile boolean stopping;

  /** The paused event loops block until this future completes. Null unless the member is paused. */
  private volatile @Nullable CompletableFuture<Void> resumed;

  /**
   * Creates a member without starting it.
   *
   * @param flags values by flag name, with the defaults from {@link EmbeddedSettings}
   * @param tag see {@link #currentTag}
   * @param onFatal called when the member stops on its own, after a fatal error or its removal
   * @throws IllegalArgumentException if a setting is invalid; the message names the setting and the
   *     rule
   */
  public ControlledMember(
      Map<String, String> flags,
      long memoryBytes,
      int eventLoops,
      Object tag,
      Consumer<Throwable> onFatal) {
    EmbeddedMember.Listener listener =
        new EmbeddedMember.Listener() {
          @Override
          public void onFatalError(EmbeddedMember.Fault fault) {
            release();
            onFatal.accept(new IllegalStateException(fault.reason().text(), fault.cause()));
          }

          @Override
          public void onRemoved() {
            release();
            onFatal.accept(
                new IllegalStateException(
                    "the member has been permanently removed from the cluster"));
          }
        };
    this.conditions = new SimulatedConditions(tag);
    this.member =
        new EmbeddedMember(
            EmbeddedMember.settings(flags),
            EmbeddedMember.resources(memoryBytes, eventLoops),
            listener,
            conditions);
  }

  /** Returns the tag of the member that owns the calling thread, or null if none does. */
  public static @Nullable Object currentTag() {
    return SimulatedConditions.currentTag();
  }

  /** See {@link EmbeddedMember#start}. */
  public CompletableFuture<Void> start() {
    return member.start();
  }

  /** Whether the member has started and has not stopped for any reason. */
  public boolean isRunning() {
    return member.isRunning();
  }

  /**
   * Stops the member gracefully, as the server does on a signal, and waits until it is fully
   * closed.
   */
  @Override
  public void close() {
    release();
    member.close(true);
  }

  /** Stops the member so that others see a process crash, and waits until it is fully closed. */
  public void kill() {
    RunningMember running = member.running();
    if (running != null) {
      // Do this before a paused member resumes, or it would serve the requests that arrived during
      // the pause.
      running.core().loops().connections().closeAll();
      running.core().abort();
    }
    release();
    member.close(false);
  }

  private void release() {
    resume();
    conditions.release();
    stopping = true;
    onStop.forEach(Runnable::run);
  }

  /** Returns the client listen URLs, with their actual ports. */
  public List<URI> clientUrls() {
    return member.config().urls().listenClient();
  }

  public long memberId() {
    return member.info().memberId();
  }

  public long clusterId() {
    return member.info().clusterId();
  }

  /** See {@link EmbeddedMember#isLeader}. */
  public boolean isLeader() {
    return member.isLeader();
  }

  /** Returns the leader known to this member, or 0 if there is none. */
  public long leaderId() {
    return core().raft().status().leaderId();
  }

  public long term() {
    return core().raft().status().term();
  }

  /** Returns the index of the last entry in the Raft log. */
  public long lastIndex() {
    return core().raft().status().lastIndex();
  }

  public long appliedIndex() {
    return core().apply().view().appliedIndex();
  }

  public long revision() {
    return core().apply().view().revision();
  }

  /** Returns the latest applied state. */
  public View view() {
    return core().apply().view();
  }

  /** Proposes a command, bypassing the services' checks. Failures are {@code EtcdException}s. */
  public CompletableFuture<Outcome> propose(Command command) {
    MemberCore core = core();
    return core.raft()
        .propose(core.loops().caller(), command, Long.MAX_VALUE)
        .toCompletionStage()
        .toCompletableFuture();
  }

  /**
   * Pauses all event loops, and returns once they are blocked. Sockets stay open, as with SIGSTOP.
   */
  public void pause() {
    List<Executor> loops = new ArrayList<>(core().loops().eventLoops());
    RunningMember running = member.running();
    DnsServer dns = running == null ? null : running.dns();
    if (dns != null) {
      loops.add(dns.executor());
    }
    if (resumed == null) {
      CompletableFuture<Void> resumeSignal = new CompletableFuture<>();
      resumed = resumeSignal;
      runOnAll(loops, resumeSignal::join);
    }
  }

  /** Resumes the member if it is paused. */
  public void resume() {
    CompletableFuture<Void> resumeSignal = resumed;
    resumed = null;
    if (resumeSignal != null) {
      resumeSignal.complete(null);
    }
  }

  /**
   * Stops sending to the given members, and resumes sending to all others. A partition requires
   * this call on both sides. A snapshot transfer that is in progress continues.
   */
  public void partitionFrom(Set<Long> memberIds) {
    conditions.partitionFrom(memberIds);
    awaitEventLoops();
  }

  /** Closes all client connections abruptly. */
  public void dropClients() {
    core().loops().connections().closeAll();
    awaitEventLoops();
  }

  /**
   * Discards all output on the currently open client connections. Their requests are still
   * executed.
   */
  public void muteClients() {
    core().loops().connections().forEach(channel -> channel.pipeline().addFirst(new Discard()));
    awaitEventLoops();
  }

  private static final class Discard extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise written) {
      ReferenceCountUtil.release(message);
      written.trySuccess();
    }
  }

  /** Adds a delay to each Raft log fsync, even with unsafe-no-fsync. Zero removes the delay. */
  public void slowDisk(Duration perSync) {
    conditions.delaySyncs(perSync);
  }

  /**
   * Overrides the free space seen by a snapshot or store copy. The function runs on the thread that
   * measures the space.
   */
  public void overrideStandbySpace(LongUnaryOperator freeBytes) {
    conditions.overrideStandbySpace(freeBytes);
  }

  /**
   * Simulates a nearly full disk or restores the real one, and waits until the member has noticed.
   */
  public void fillDisk(boolean full) {
    conditions.fillDisk(full);
    RunningMember running = member.running();
    if (running != null) {
      Loop files = running.core().loops().files();
      files.execute(running.core().store().disk()::tick);
      runOnAll(List.of(files::execute), () -> {});
    }
  }

  /**
   * Runs the work that is due before the clock jumps, so that the timers of newly added leases and
   * health checks have started. If the member is paused, this continues when it resumes.
   *
   * @return the number of jumps to divide the time into, so that probes can fail enough times in a
   *     row
   */
  public CompletableFuture<Integer> prepareAdvance() {
    return whileRunning(
        running -> running.runProbeRound().compose(rounds -> running.whenSettled().map(rounds)), 1);
  }

  /**
   * Advances the member's clock, even before startup. Raft doesn't use this clock.
   *
   * @return on the leader, its applied index after the expired leases have been revoked; 0 on other
   *     members, and on a leader that is deposed or stopped first
   */
  public CompletableFuture<Long> advance(Duration time) {
    conditions.advance(time);
    return whileRunning(
        running ->
            running
                .whenSettled()
                .map(isLeader -> isLeader ? running.core().apply().view().appliedIndex() : 0),
        0L);
  }

  private <T> CompletableFuture<T> whileRunning(
      Function<RunningMember, Future<T>> work, T ifStopped) {
    RunningMember running = member.running();
    if (running == null) {
      return CompletableFuture.completedFuture(ifStopped);
    }
    CompletableFuture<T> done = new CompletableFuture<>();
    Runnable abandon = () -> done.complete(ifStopped);
    onStop.add(abandon);
    if (stopping) {
      abandon.run();
    }
    work.apply(running).onComplete(done::complete, done::completeExceptionally);
    return done.whenComplete((result, cause) -> onStop.remove(abandon));
  }

  /** Waits until the event loops have run their queued tasks, unless they are paused. */
  private void awaitEventLoops() {
    RunningMember running = member.running();
    if (running != null && resumed == null) {
      runOnAll(running.core().loops().eventLoops(), () -> {});
    }
  }

  /** Submits a task to every event loop, and returns once all have started running it. */
  private static void runOnAll(List<Executor> loops, Runnable task) {
    List<Future<Void>> startedOnLoops = new ArrayList<>();
    for (Executor loop : loops) {
      Promise<Void> started = Promise.promise();
      startedOnLoops.add(started.future());
      loop.execute(() -> {
        started.complete();
        task.run();
      });
    }
    BlockingFutures.await(Future.all(startedOnLoops), "waiting for the member's threads");
  }

  public MemberCore core() {
    RunningMember running = member.running();
    if (running == null) {
      throw new IllegalStateException("the member is not running");
    }
    return running.core();
  }
}

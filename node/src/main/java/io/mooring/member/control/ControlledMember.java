package io.mooring.member.control;

import io.mooring.api.internalpb.Command;
import io.mooring.config.EmbeddedSettings;
import io.mooring.eventloop.Futures;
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
 * One life of a member whose clock, network and disk a test controls. It is the test kit's way into
 * a member, and not a supported API: it may change in any release.
 *
 * <p>Any thread but the member's own; calls that change something must not overlap. The clock, a
 * cut and the state of the disk may be set before the start. What needs a running member throws
 * {@link IllegalStateException} without one.
 */
public final class ControlledMember implements AutoCloseable {

  private final Conditions conditions;
  private final EmbeddedMember member;

  /** What a stop runs to complete the calls in progress, such as an {@link #advance}. */
  private final Set<Runnable> onStop = ConcurrentHashMap.newKeySet();

  private volatile boolean stopping;

  /** The event loops wait for it; null unless the member is paused. */
  private volatile @Nullable CompletableFuture<Void> resumed;

  /**
   * Prepares a member.
   *
   * @param flags values by flag name, with the defaults of {@link EmbeddedSettings}
   * @param tag see {@link #currentTag}
   * @param onFatal called when the member has stopped by itself: after a fatal fault, or its
   *     removal
   * @throws IllegalArgumentException names the setting and the rule that it breaks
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
          public void failed(EmbeddedMember.Fault fault) {
            release();
            onFatal.accept(new IllegalStateException(fault.reason().text(), fault.cause()));
          }

          @Override
          public void removed() {
            release();
            onFatal.accept(
                new IllegalStateException(
                    "the member has been permanently removed from the cluster"));
          }
        };
    this.conditions = new Conditions(tag);
    this.member =
        new EmbeddedMember(
            EmbeddedMember.settings(flags),
            EmbeddedMember.resources(memoryBytes, eventLoops),
            listener,
            conditions);
  }

  /** Returns the tag of the member to which the calling thread belongs; null for none. */
  public static @Nullable Object currentTag() {
    return Conditions.currentTag();
  }

  /** See {@link EmbeddedMember#start}. */
  public CompletableFuture<Void> start() {
    return member.start();
  }

  /** Whether the member has started, and has neither been stopped nor stopped by itself. */
  public boolean isRunning() {
    return member.isRunning();
  }

  /** Stops the member like the server at a signal, and waits until nothing of it is left. */
  @Override
  public void close() {
    release();
    member.close(true);
  }

  /** Stops the member as others see a process die, and waits until nothing of it is left. */
  public void kill() {
    RunningMember running = member.running();
    if (running != null) {
      // Before a paused member resumes, or it would serve what has arrived in the meantime.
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

  /** The URLs on which the member listens for clients, with their real ports. */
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

  /** The leader as this member knows it; 0 for none. */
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

  /** The newest state. */
  public View view() {
    return core().apply().view();
  }

  /** Proposes a command, past the guards of the services. Fails with an {@code EtcdException}. */
  public CompletableFuture<Outcome> propose(Command command) {
    MemberCore core = core();
    return core.raft()
        .propose(core.loops().caller(), command, Long.MAX_VALUE)
        .toCompletionStage()
        .toCompletableFuture();
  }

  /** Stops all event loops, and returns when they stand. Sockets stay open, as after SIGSTOP. */
  public void pause() {
    List<Executor> loops = new ArrayList<>(core().loops().eventLoops());
    RunningMember running = member.running();
    DnsServer dns = running == null ? null : running.dns();
    if (dns != null) {
      loops.add(dns.executor());
    }
    if (resumed == null) {
      CompletableFuture<Void> end = new CompletableFuture<>();
      resumed = end;
      runOnAll(loops, end::join);
    }
  }

  /** Ends a pause, if there is one. */
  public void resume() {
    CompletableFuture<Void> end = resumed;
    resumed = null;
    if (end != null) {
      end.complete(null);
    }
  }

  /**
   * Sends nothing more to these members, and again to all others. A partition needs a cut on each
   * of its sides. A snapshot that is being sent goes on.
   */
  public void cut(Set<Long> memberIds) {
    conditions.cut(memberIds);
    awaitEventLoops();
  }

  /** Closes all client connections abruptly. */
  public void dropClients() {
    core().loops().connections().closeAll();
    awaitEventLoops();
  }

  /**
   * Discards all that is sent on the client connections that are open now; their requests still
   * run.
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

  /** Makes each sync of the log take so much longer, even with unsafe-no-fsync; zero ends that. */
  public void slowDisk(Duration perSync) {
    conditions.delaySyncs(perSync);
  }

  /** Alters the free space that a snapshot or a copy of the store measures, on its thread. */
  public void alterStandbySpace(LongUnaryOperator freeBytes) {
    conditions.alterStandbySpace(freeBytes);
  }

  /** Makes the member measure a disk that is nearly full, or the real one; returns when it has. */
  public void fillDisk(boolean full) {
    conditions.fillDisk(full);
    RunningMember running = member.running();
    if (running != null) {
      Loop files = running.core().loops().files();
      files.execute(running.core().replica().disk()::check);
      runOnAll(List.of(files::execute), () -> {});
    }
  }

  /**
   * Does what is due before the clock jumps, so that the time of a lease or a check that has just
   * been added has begun. A paused member goes on when it resumes.
   *
   * @return into how many jumps to divide the time, so that probes fail often enough in a row
   */
  public CompletableFuture<Integer> prepareAdvance() {
    return whileRunning(
        running -> running.roundsOfProbes().compose(rounds -> running.settled().map(rounds)), 1);
  }

  /**
   * Sets the member's clock ahead, also before the start. Raft does not go by it.
   *
   * @return on the leader its applied index, once the leases that have run out are revoked; 0 on
   *     other members, and on a leader that is deposed or stopped before
   */
  public CompletableFuture<Long> advance(Duration time) {
    conditions.advance(time);
    return whileRunning(
        running ->
            running.settled().map(led -> led ? running.core().apply().view().appliedIndex() : 0),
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

  /** Waits until the event loops have run the tasks that they have, unless they are paused. */
  private void awaitEventLoops() {
    RunningMember running = member.running();
    if (running != null && resumed == null) {
      runOnAll(running.core().loops().eventLoops(), () -> {});
    }
  }

  /** Returns when every loop has begun to run a task. */
  private static void runOnAll(List<Executor> loops, Runnable task) {
    List<Future<Void>> begun = new ArrayList<>();
    for (Executor loop : loops) {
      Promise<Void> one = Promise.promise();
      begun.add(one.future());
      loop.execute(
          () -> {
            one.complete();
            task.run();
          });
    }
    Futures.await(Future.all(begun), "waiting for the member's threads");
  }

  public MemberCore core() {
    RunningMember running = member.running();
    if (running == null) {
      throw new IllegalStateException("the member is not running");
    }
    return running.core();
  }
}

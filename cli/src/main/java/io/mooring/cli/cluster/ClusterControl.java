package io.mooring.cli.cluster;

import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.base.StartException;
import io.mooring.cli.command.Table;
import io.mooring.cli.process.Program;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.client.MemberClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Starts, stops and shows the members of a {@link LocalCluster}, each a process of its own. All
 * methods block, and throw a {@link StartException} when they fail.
 */
final class ClusterControl {

  private static final long READY_LIMIT_MS = TimeUnit.SECONDS.toMillis(60);
  private static final long STOP_LIMIT_MS = TimeUnit.SECONDS.toMillis(20);
  private static final long MIB = 1 << 20;

  private final LocalCluster cluster;
  private final PrintStream out;

  ClusterControl(LocalCluster cluster, PrintStream out) {
    this.cluster = cluster;
    this.out = out;
  }

  void start() {
    List<ProcessHandle> started = new ArrayList<>();
    for (LocalMember member : cluster.members()) {
      ProcessHandle running = MemberHandle.find(member);
      if (running == null) {
        started.add(MemberHandle.start(cluster, member, Program.javaCommand()));
      } else {
        out.println(member.name() + " runs already as process " + running.pid());
      }
    }
    try {
      awaitReady(cluster.members());
    } catch (StartException e) {
      stop(started); // half a cluster would occupy the ports and be useless
      throw e;
    }
    show();
    out.println();
    out.println("For etcdctl in this shell:");
    out.println();
    out.print(cluster.shellLines());
  }

  /** Prints the table, and returns whether all members run. */
  boolean status() {
    show();
    return cluster.members().stream().allMatch(it -> MemberHandle.find(it) != null);
  }

  void stop() {
    List<ProcessHandle> running = new ArrayList<>();
    for (LocalMember member : cluster.members()) {
      ProcessHandle process = MemberHandle.find(member);
      if (process != null) {
        running.add(process);
      }
    }
    stop(running);
    out.println("stopped " + running.size() + " of " + cluster.engines().size() + " members");
  }

  void kill(int number) {
    LocalMember member = member(number);
    ProcessHandle process = MemberHandle.find(member);
    if (process == null) {
      throw new StartException("cluster: " + member.name() + " does not run");
    }
    process.destroyForcibly();
    awaitExit(process);
    out.println(member.name() + " killed");
  }

  void restart(int number) {
    LocalMember member = member(number);
    ProcessHandle process = MemberHandle.find(member);
    if (process != null) {
      process.destroy();
      awaitExit(process);
    }
    MemberHandle.start(cluster, member, Program.javaCommand());
    awaitReady(List.of(member));
    show();
  }

  private LocalMember member(int number) {
    if (number > cluster.engines().size()) {
      throw new StartException(
          "cluster: no member %d: there are %d".formatted(number, cluster.engines().size()));
    }
    return cluster.member(number);
  }

  private static void stop(List<ProcessHandle> processes) {
    processes.forEach(ProcessHandle::destroy);
    processes.forEach(ClusterControl::awaitExit);
  }

  private static void awaitExit(ProcessHandle process) {
    get(process.onExit(), STOP_LIMIT_MS, "process " + process.pid() + " does not end");
  }

  private void awaitReady(List<LocalMember> members) {
    Vertx vertx = Vertx.vertx(VertxLoop.options());
    MemberClient client = new MemberClient(vertx);
    List<MemberWait> waits =
        members.stream().map(member -> new MemberWait(vertx, client, member)).toList();
    try {
      get(
          Future.all(waits.stream().map(MemberWait::ready).toList())
              .toCompletionStage()
              .toCompletableFuture(),
          READY_LIMIT_MS,
          "cluster: no leader within a minute; see the log files in " + cluster.directory());
    } finally {
      waits.forEach(MemberWait::cancel);
      close(vertx);
    }
  }

  private static void close(Vertx vertx) {
    get(vertx.close().toCompletionStage().toCompletableFuture(), STOP_LIMIT_MS, "closing");
  }

  private void show() {
    Vertx vertx = Vertx.vertx(VertxLoop.options());
    MemberClient client = new MemberClient(vertx);
    try {
      List<Future<@Nullable StatusResponse>> responses = new ArrayList<>();
      for (LocalMember member : cluster.members()) {
        responses.add(client.status(member.clientPort()).otherwiseEmpty());
      }
      get(
          Future.join(responses).toCompletionStage().toCompletableFuture(),
          STOP_LIMIT_MS,
          "cluster: no member answers");
      Table table =
          new Table(
              "N", "NAME", "PROCESS", "STATE", "CLIENTS", "ENGINE", "ID", "ROLE", "TERM", "INDEX",
              "APPLIED", "SIZE");
      for (LocalMember member : cluster.members()) {
        StatusResponse status = responses.get(member.number() - 1).result();
        table.add(row(member, MemberHandle.find(member), status));
      }
      out.print(table);
    } finally {
      close(vertx);
    }
  }

  /** Waits on the main thread; throws an exception with the message when the time is up. */
  private static <T> T get(CompletableFuture<T> future, long limitMs, String message) {
    try {
      return future.get(limitMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof StartException known
          ? known
          : new StartException("cluster: " + e.getCause());
    } catch (TimeoutException e) {
      throw new StartException(message);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("cluster: interrupted");
    }
  }

  /**
   * Waits until a member responds and knows a leader, or until its process has ended. Checks both
   * every 100 ms, on an event loop.
   */
  private static final class MemberWait {

    private static final long PERIOD_MS = 100;
    private static final int TAIL_LINES = 8;

    private final Vertx vertx;
    private final Context loop;
    private final MemberClient client;
    private final LocalMember member;
    private final Promise<Void> ready = Promise.promise();

    // Used on the loop only.
    private boolean done;
    private boolean requesting;

    /** Starts to wait. */
    MemberWait(Vertx vertx, MemberClient client, LocalMember member) {
      this.vertx = vertx;
      this.loop = vertx.getOrCreateContext();
      this.client = client;
      this.member = member;
      loop.runOnContext(ignored -> check());
    }

    /** Fails with the end of the member's log when its process has ended. */
    Future<Void> ready() {
      return ready.future();
    }

    /** Stops. Waits for the loop, so that no request is sent when this method has returned. */
    void cancel() {
      Promise<Void> cancelled = Promise.promise();
      loop.runOnContext(
          now -> {
            done = true;
            cancelled.complete();
          });
      cancelled.future().toCompletionStage().toCompletableFuture().join();
    }

    private void check() {
      if (done) {
        return;
      }
      if (MemberHandle.find(member) == null) {
        done = true;
        ready.tryFail(
            new StartException(
                "cluster: " + member.name() + " has ended; its log says:\n" + tail(member)));
        return;
      }
      if (!requesting) {
        requestStatus();
      }
      vertx.setTimer(PERIOD_MS, again -> check());
    }

    /** Sends one request at a time; the check of the process goes on meanwhile. */
    private void requestStatus() {
      requesting = true;
      client
          .status(member.clientPort())
          .onComplete(
              status -> {
                requesting = false;
                if (status.succeeded() && status.result().getLeader() != 0) {
                  done = true;
                  ready.tryComplete();
                }
              });
    }

    private static String tail(LocalMember member) {
      try {
        List<String> lines = Files.readAllLines(member.logFile());
        return String.join(
            "\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
      } catch (IOException e) {
        return "(" + member.logFile() + " cannot be read: " + e.getMessage() + ")";
      }
    }
  }

  /** The process is null when the member does not run, the status when it does not respond. */
  private static List<String> row(
      LocalMember member, @Nullable ProcessHandle process, @Nullable StatusResponse status) {
    List<String> row = new ArrayList<>();
    row.add(Integer.toString(member.number()));
    row.add(member.name());
    row.add(process == null ? "-" : Long.toString(process.pid()));
    row.add(process == null ? "stopped" : status == null ? "no answer" : "running");
    row.add(member.clientUrl());
    row.add(member.engine());
    if (process != null && status != null) {
      row.add(Long.toHexString(status.getHeader().getMemberId()));
      row.add(role(status));
      row.add(Long.toString(status.getRaftTerm()));
      row.add(Long.toString(status.getRaftIndex()));
      row.add(Long.toString(status.getRaftAppliedIndex()));
      row.add("%.1f MiB".formatted((double) status.getDbSize() / MIB));
    }
    return row;
  }

  private static String role(StatusResponse status) {
    if (status.getIsLearner()) {
      return "learner";
    }
    if (status.getLeader() == 0) {
      return "no leader";
    }
    return status.getLeader() == status.getHeader().getMemberId() ? "leader" : "follower";
  }
}

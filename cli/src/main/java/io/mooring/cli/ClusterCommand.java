package io.mooring.cli;

import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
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
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The command {@code mooring cluster start|status|stop|kill N|restart N}. It runs a cluster on this
 * machine, each member as a process of its own, on the ports of etcd's Procfile. The command itself
 * runs on the main thread and ends; the members keep running.
 */
public final class ClusterCommand {

  private static final long READY_LIMIT_MS = TimeUnit.SECONDS.toMillis(60);
  private static final long STOP_LIMIT_MS = TimeUnit.SECONDS.toMillis(20);

  private static final List<String> ACTIONS = List.of("start", "status", "stop", "kill", "restart");

  private final ClusterArguments arguments;
  private final List<String> java;
  private final PrintStream out;

  private ClusterCommand(ClusterArguments arguments, List<String> java, PrintStream out) {
    this.arguments = arguments;
    this.java = java;
    this.out = out;
  }

  /**
   * Runs the command.
   *
   * @param words the arguments after {@code cluster}
   * @param engines names of the storage engines
   * @param defaultEngine engine of a new cluster, if the arguments name none
   * @param java the command that starts this program again, without its arguments
   * @return the exit code
   * @throws ConfigException for invalid arguments
   * @throws StartException when the command fails
   */
  public static int run(
      List<String> words,
      Set<String> engines,
      String defaultEngine,
      List<String> java,
      PrintStream out) {
    String action = words.isEmpty() ? "" : words.get(0);
    if (!ACTIONS.contains(action)) {
      throw ConfigException.usage(
          "cluster: say one of " + String.join(", ", ACTIONS) + " (see mooring cluster --help)");
    }
    ClusterArguments arguments =
        ClusterArguments.parse(action, words.subList(1, words.size()), engines);
    ClusterCommand command = new ClusterCommand(arguments, java, out);
    return switch (action) {
      case "start" -> command.start(defaultEngine);
      case "status" -> command.status();
      case "stop" -> command.stop();
      case "kill" -> command.kill();
      default -> command.restart();
    };
  }

  private int start(String defaultEngine) {
    LocalCluster cluster = loadOrCreate(defaultEngine);
    List<ProcessHandle> started = new ArrayList<>();
    for (LocalMember member : cluster.members()) {
      ProcessHandle running = MemberHandle.find(member);
      if (running == null) {
        started.add(MemberHandle.start(cluster, member, java));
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
    show(cluster);
    out.println();
    out.println("For etcdctl in this shell:");
    out.println();
    out.print(cluster.shellLines());
    return 0;
  }

  /** Returns the cluster of the directory, or creates a new one with the arguments. */
  private LocalCluster loadOrCreate(String defaultEngine) {
    LocalCluster wanted =
        new LocalCluster(
            arguments.directory().toAbsolutePath().normalize(),
            arguments.engineOfEachMember(defaultEngine),
            arguments.portOffsetOrDefault(),
            arguments.flags());
    if (!LocalCluster.exists(wanted.directory())) {
      wanted.save();
      return wanted;
    }
    LocalCluster existing = LocalCluster.load(wanted.directory());
    boolean hasEngines = arguments.nodes() != 0 || !arguments.engines().isEmpty();
    if (hasEngines && !existing.engines().equals(wanted.engines())) {
      throw differs(
          existing,
          "of %d members (%s)"
              .formatted(existing.engines().size(), String.join(",", existing.engines())));
    }
    Integer offset = arguments.portOffset();
    if (offset != null && offset != existing.portOffset()) {
      throw differs(
          existing, "with --port-offset %d, not %d".formatted(existing.portOffset(), offset));
    }
    if (!arguments.flags().isEmpty() && !arguments.flags().equals(existing.flags())) {
      throw differs(
          existing,
          "whose members have the flags (%s), not (%s)"
              .formatted(String.join(" ", existing.flags()), String.join(" ", arguments.flags())));
    }
    return existing;
  }

  private static StartException differs(LocalCluster existing, String description) {
    return new StartException(
        "cluster: %s holds one %s; stop it and delete that directory for another"
            .formatted(existing.directory(), description));
  }

  private int status() {
    LocalCluster cluster = load();
    show(cluster);
    return cluster.members().stream().allMatch(it -> MemberHandle.find(it) != null) ? 0 : 1;
  }

  private int stop() {
    List<ProcessHandle> running = new ArrayList<>();
    LocalCluster cluster = load();
    for (LocalMember member : cluster.members()) {
      ProcessHandle process = MemberHandle.find(member);
      if (process != null) {
        running.add(process);
      }
    }
    stop(running);
    out.println("stopped " + running.size() + " of " + cluster.engines().size() + " members");
    return 0;
  }

  private int kill() {
    LocalMember member = selectedMember();
    ProcessHandle process = MemberHandle.find(member);
    if (process == null) {
      throw new StartException("cluster: " + member.name() + " does not run");
    }
    process.destroyForcibly();
    awaitExit(process);
    out.println(member.name() + " killed");
    return 0;
  }

  private int restart() {
    LocalCluster cluster = load();
    LocalMember member = selectedMember();
    ProcessHandle process = MemberHandle.find(member);
    if (process != null) {
      process.destroy();
      awaitExit(process);
    }
    MemberHandle.start(cluster, member, java);
    awaitReady(List.of(member));
    show(cluster);
    return 0;
  }

  private LocalCluster load() {
    return LocalCluster.load(arguments.directory().toAbsolutePath().normalize());
  }

  private LocalMember selectedMember() {
    LocalCluster cluster = load();
    if (arguments.number() > cluster.engines().size()) {
      throw new StartException(
          "cluster: no member %d: there are %d"
              .formatted(arguments.number(), cluster.engines().size()));
    }
    return cluster.member(arguments.number());
  }

  private static void stop(List<ProcessHandle> processes) {
    processes.forEach(ProcessHandle::destroy);
    processes.forEach(ClusterCommand::awaitExit);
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
          "cluster: no leader within a minute; see the log files in " + arguments.directory());
    } finally {
      waits.forEach(MemberWait::cancel);
      close(vertx);
    }
  }

  private static void close(Vertx vertx) {
    get(vertx.close().toCompletionStage().toCompletableFuture(), STOP_LIMIT_MS, "closing");
  }

  private void show(LocalCluster cluster) {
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
      StatusTable table = new StatusTable();
      for (LocalMember member : cluster.members()) {
        StatusResponse status = responses.get(member.number() - 1).result();
        table.add(member, MemberHandle.find(member), status);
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

  /** A table with the state of each member. */
  private static final class StatusTable {

    private static final long MIB = 1 << 20;

    private final List<List<String>> rows = new ArrayList<>();

    StatusTable() {
      rows.add(
          List.of(
              "N", "NAME", "PROCESS", "STATE", "CLIENTS", "ENGINE", "ID", "ROLE", "TERM", "INDEX",
              "APPLIED", "SIZE"));
    }

    /**
     * Adds a member. The process is null when it does not run, the status when it does not respond.
     */
    void add(LocalMember member, @Nullable ProcessHandle process, @Nullable StatusResponse status) {
      List<String> row = new ArrayList<>();
      row.add(Integer.toString(member.number()));
      row.add(member.name());
      row.add(process == null ? "-" : Long.toString(process.pid()));
      row.add(process == null ? "stopped" : status == null ? "no answer" : "running");
      row.add(member.clientUrl());
      row.add(member.engine());
      if (process == null || status == null) {
        row.addAll(List.of("-", "-", "-", "-", "-", "-"));
      } else {
        row.add(Long.toHexString(status.getHeader().getMemberId()));
        row.add(role(status));
        row.add(Long.toString(status.getRaftTerm()));
        row.add(Long.toString(status.getRaftIndex()));
        row.add(Long.toString(status.getRaftAppliedIndex()));
        row.add("%.1f MiB".formatted((double) status.getDbSize() / MIB));
      }
      rows.add(row);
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

    @Override
    public String toString() {
      int[] widths = new int[rows.get(0).size()];
      for (List<String> row : rows) {
        Arrays.setAll(widths, at -> Math.max(widths[at], row.get(at).length()));
      }
      StringBuilder out = new StringBuilder();
      for (List<String> row : rows) {
        StringBuilder line = new StringBuilder();
        for (int at = 0; at < widths.length; at++) {
          line.append(row.get(at)).append(" ".repeat(widths[at] - row.get(at).length() + 2));
        }
        out.append(line.toString().stripTrailing()).append('\n');
      }
      return out.toString();
    }
  }
}

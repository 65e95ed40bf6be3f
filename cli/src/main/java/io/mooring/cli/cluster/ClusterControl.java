package io.mooring.cli.cluster;

import io.mooring.base.StartException;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberText;
import io.mooring.cli.command.Table;
import io.mooring.cli.process.Program;
import io.mooring.client.MemberStatus;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
  private static final Duration STATUS_LIMIT = Duration.ofSeconds(5);
  private static final long POLL_MS = 100;
  private static final int TAIL_LINES = 8;

  private final LocalCluster cluster;
  private final PrintStream out;

  ClusterControl(LocalCluster cluster, Invocation invocation) {
    this.cluster = cluster;
    this.out = invocation.out();
    invocation.host().silenceLog();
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
    out.println("Try: " + cluster.command("put greeting hello"));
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
    try {
      process.onExit().get(STOP_LIMIT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new StartException("process " + process.pid() + " does not end");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("cluster: interrupted");
    }
  }

  /** Waits until each member responds and knows a leader, or until the process of one has ended. */
  private void awaitReady(List<LocalMember> members) {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(READY_LIMIT_MS);
    try (RemoteCluster remote = connect()) {
      for (LocalMember member : members) {
        CompletableFuture<Optional<MemberStatus>> status = status(remote, member);
        while (status.getNow(Optional.empty()).filter(it -> it.leaderId() != 0).isEmpty()) {
          members.forEach(ClusterControl::checkRunning);
          if (System.nanoTime() - deadlineNs > 0) {
            throw new StartException(
                "cluster: no leader within a minute; see the log files in " + cluster.directory());
          }
          // One request at a time; the check of the processes goes on meanwhile.
          status = status.isDone() ? status(remote, member) : status;
          remote.pause(POLL_MS);
        }
      }
    }
  }

  private static void checkRunning(LocalMember member) {
    if (MemberHandle.find(member) == null) {
      throw new StartException(
          "cluster: " + member.name() + " has ended; its log says:\n" + tail(member));
    }
  }

  private static String tail(LocalMember member) {
    try {
      List<String> lines = Files.readAllLines(member.logFile());
      return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
    } catch (IOException e) {
      return "(" + member.logFile() + " cannot be read: " + e.getMessage() + ")";
    }
  }

  private RemoteCluster connect() {
    return new RemoteCluster(Map.of("endpoints", cluster.endpoints()), STATUS_LIMIT);
  }

  /** The result is empty if the member does not respond. */
  private static CompletableFuture<Optional<MemberStatus>> status(
      RemoteCluster remote, LocalMember member) {
    return remote
        .client()
        .cluster()
        .status(member.clientUrl())
        .handle((status, failure) -> Optional.ofNullable(status));
  }

  private void show() {
    Table table =
        new Table(
            "N", "NAME", "PROCESS", "STATE", "CLIENTS", "ENGINE", "ID", "ROLE", "TERM", "INDEX",
            "APPLIED", "SIZE");
    try (RemoteCluster remote = connect()) {
      List<CompletableFuture<Optional<MemberStatus>>> responses =
          cluster.members().stream().map(member -> status(remote, member)).toList();
      for (LocalMember member : cluster.members()) {
        MemberStatus status = remote.await(responses.get(member.number() - 1)).orElse(null);
        table.add(row(member, MemberHandle.find(member), status));
      }
    }
    out.print(table);
  }

  /** The process is null when the member does not run, the status when it does not respond. */
  private static List<String> row(
      LocalMember member, @Nullable ProcessHandle process, @Nullable MemberStatus status) {
    List<String> row = new ArrayList<>();
    row.add(Integer.toString(member.number()));
    row.add(member.name());
    row.add(process == null ? "-" : Long.toString(process.pid()));
    row.add(process == null ? "stopped" : status == null ? "no answer" : "running");
    row.add(member.clientUrl());
    row.add(member.engine());
    if (process != null && status != null) {
      row.add(Long.toHexString(status.memberId()));
      row.add(MemberText.role(status));
      row.add(Long.toString(status.raftTerm()));
      row.add(Long.toString(status.raftIndex()));
      row.add(Long.toString(status.raftAppliedIndex()));
      row.add(MemberText.size(status));
    }
    return row;
  }
}

package io.mooring.cli.cluster;

import io.mooring.api.error.EtcdError;
import io.mooring.api.os.FileOps;
import io.mooring.base.StartupException;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberFormat;
import io.mooring.cli.command.MemberHttp;
import io.mooring.cli.command.TextTable;
import io.mooring.cli.process.ProgramInfo;
import io.mooring.client.MemberStatus;
import io.mooring.client.internal.StatusException;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts, stops and lists the members of a {@link LocalCluster}, each of which runs in its own
 * process. All methods block, and throw {@link StartupException} on failure.
 */
final class ClusterControl {

  private static final long READY_TIMEOUT_MS = TimeUnit.SECONDS.toMillis(60);
  private static final long STOP_TIMEOUT_MS = TimeUnit.SECONDS.toMillis(20);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);
  private static final long POLL_MS = 100;
  private static final int TAIL_LINES = 8;

  private final LocalCluster cluster;
  private final PrintStream out;
  private final Map<String, String> environment;

  /** The size of each member's log file before this command started the member. */
  private final Map<LocalMember, Long> earlierLogBytes = new HashMap<>();

  ClusterControl(LocalCluster cluster, Invocation invocation) {
    this.cluster = cluster;
    this.out = invocation.out();
    this.environment = invocation.environment();
    invocation.host().disableLogging();
  }

  /**
   * Saves the cluster definition and starts all stopped members. A failed startup is rolled back,
   * but the log files are kept.
   *
   * @param saved the previously saved definition, or null for a new cluster
   */
  void start(@Nullable LocalCluster saved) {
    MemberConfigs configs = MemberConfigs.of(cluster, environment);
    List<LocalMember> stopped = new ArrayList<>();
    for (LocalMember member : cluster.members()) {
      ProcessHandle running = PidFile.findProcess(member);
      if (running == null) {
        configs.checkPorts(member);
        stopped.add(member);
      } else {
        out.println(member.name() + " is already running as process " + running.pid());
      }
    }
    List<Path> newPaths =
        Stream.concat(Stream.of(cluster.file()), configs.directories())
            .filter(path -> Files.notExists(path, LinkOption.NOFOLLOW_LINKS))
            .toList();
    cluster.save();
    List<ProcessHandle> started = new ArrayList<>();
    try {
      stopped.forEach(member -> started.add(launch(member)));
      awaitReady(cluster.members());
    } catch (StartupException e) {
      stop(started); // a partial cluster would be useless but still occupy the ports
      if (saved == null) {
        newPaths.forEach(ClusterControl::delete);
      } else {
        saved.save();
      }
      throw e;
    }
    printMembers();
    out.println();
    configs.dnsAddresses().ifPresent(addresses -> out.printf("DNS: %s%n%n", addresses));
    out.println("Try: " + cluster.clientCommand("put greeting hello"));
    out.println();
    out.println("To use etcdctl in this shell:");
    out.println();
    out.print(cluster.etcdctlShellSetup());
  }

  /** Prints the member table, and returns whether all members are running. */
  boolean status() {
    printMembers();
    return cluster.runningMembers().equals(cluster.members());
  }

  void stop() {
    List<ProcessHandle> running = new ArrayList<>();
    for (LocalMember member : cluster.members()) {
      ProcessHandle process = PidFile.findProcess(member);
      if (process != null) {
        running.add(process);
      }
    }
    stop(running);
    out.println("stopped " + running.size() + " of " + cluster.engines().size() + " members");
  }

  void kill(int number) {
    LocalMember member = cluster.member(number);
    ProcessHandle process = PidFile.findProcess(member);
    if (process == null) {
      throw new StartupException("cluster: " + member.name() + " is not running");
    }
    process.destroyForcibly();
    awaitExit(process);
    out.println(member.name() + " killed");
    out.println(
        cluster.hasQuorum()
            ? "The cluster still has quorum. To restart the member, run: "
                + cluster.clusterCommand("restart " + number)
            : "The cluster has lost quorum, so reads and writes fail until you run: "
                + cluster.clusterCommand("start"));
  }

  /**
   * Saves the cluster definition and restarts a member.
   *
   * @param saved the previously saved definition, which is restored if the member exits on startup
   */
  void restart(int number, LocalCluster saved) {
    LocalMember member = cluster.member(number);
    ProcessHandle process = PidFile.findProcess(member);
    if (process != null) {
      process.destroy();
      awaitExit(process);
    }
    MemberConfigs.of(cluster, environment).checkPorts(member);
    cluster.save();
    launch(member);
    if (!cluster.hasQuorum()) {
      throw new StartupException(
          ("cluster: %s started, but there is no quorum to elect a leader; to start the other"
                  + " members, run: %s")
              .formatted(member.name(), cluster.clusterCommand("start")));
    }
    try {
      awaitReady(List.of(member));
    } catch (StartupException e) {
      if (PidFile.findProcess(member) == null) {
        saved.save();
      }
      throw e;
    }
    printMembers();
  }

  private ProcessHandle launch(LocalMember member) {
    earlierLogBytes.put(member, member.logFile().toFile().length());
    return PidFile.startProcess(cluster, member, ProgramInfo.javaCommand());
  }

  private static void delete(Path path) {
    try {
      if (Files.exists(path)) {
        FileOps.deleteTree(path);
      }
    } catch (IOException e) {
      throw new StartupException(
          "cluster: startup failed, and " + path + " could not be deleted: " + e);
    }
  }

  private static void stop(List<ProcessHandle> processes) {
    processes.forEach(ProcessHandle::destroy);
    processes.forEach(ClusterControl::awaitExit);
  }

  private static void awaitExit(ProcessHandle process) {
    try {
      process.onExit().get(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new StartupException("process " + process.pid() + " did not exit in time");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("cluster: interrupted");
    }
  }

  /** Waits until every member responds and has a leader. Fails if one of the processes exits. */
  private void awaitReady(List<LocalMember> members) {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(READY_TIMEOUT_MS);
    try (RemoteCluster remote = connect()) {
      for (LocalMember member : members) {
        CompletableFuture<Reply> status = status(remote, member);
        while (!status.isDone() || !isReady(remote, member, status.join())) {
          members.forEach(this::checkRunning);
          if (System.nanoTime() - deadlineNs > 0) {
            throw new StartupException(
                "cluster: no leader was elected within a minute; see the log files in "
                    + cluster.directory());
          }
          // Keep only one request in flight, and check the processes while it is pending.
          status = status.isDone() ? status(remote, member) : status;
          remote.pause(POLL_MS);
        }
      }
    }
  }

  /**
   * Whether a member is ready. With authentication enabled, the status call needs credentials, so
   * this falls back to {@code /readyz}.
   */
  private static boolean isReady(RemoteCluster remote, LocalMember member, Reply reply) {
    if (!reply.needsCredentials()) {
      MemberStatus status = reply.status();
      return status != null && status.leaderId() != 0;
    }
    try {
      return MemberHttp.get(member.clientUrl() + "/readyz", remote.tls(), STATUS_TIMEOUT).isOk();
    } catch (IOException e) {
      return false;
    }
  }

  private void checkRunning(LocalMember member) {
    if (PidFile.findProcess(member) == null) {
      throw new StartupException(
          "cluster: " + member.name() + " exited; its log ends with:\n" + tail(member));
    }
  }

  /** Returns the last lines of a member's log, excluding those from earlier runs. */
  private String tail(LocalMember member) {
    try (InputStream log = Files.newInputStream(member.logFile())) {
      log.skipNBytes(earlierLogBytes.getOrDefault(member, 0L));
      List<String> lines = new String(log.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
      return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
    } catch (IOException e) {
      return "(" + member.logFile() + " cannot be read: " + e.getMessage() + ")";
    }
  }

  private RemoteCluster connect() {
    return new RemoteCluster(Map.of("endpoints", cluster.endpoints()), STATUS_TIMEOUT);
  }

  /**
   * A member's reply. {@code status} is null if the member is unresponsive or requires credentials.
   */
  private record Reply(@Nullable MemberStatus status, boolean needsCredentials) {}

  private static CompletableFuture<Reply> status(RemoteCluster remote, LocalMember member) {
    return remote
        .client()
        .cluster()
        .status(member.clientUrl())
        .handle((status, failure) ->
            new Reply(status, StatusException.is(failure, EtcdError.USER_EMPTY)));
  }

  private void printMembers() {
    TextTable table =
        new TextTable(
            "N", "NAME", "PROCESS", "STATE", "CLIENTS", "ENGINE", "ID", "ROLE", "TERM", "INDEX",
            "APPLIED", "SIZE");
    boolean needsCredentials = false;
    try (RemoteCluster remote = connect()) {
      List<CompletableFuture<Reply>> responses =
          cluster.members().stream().map(member -> status(remote, member)).toList();
      for (LocalMember member : cluster.members()) {
        Reply reply = remote.await(responses.get(member.number() - 1));
        table.add(row(member, PidFile.findProcess(member), reply));
        needsCredentials |= reply.needsCredentials();
      }
    }
    out.print(table);
    if (needsCredentials) {
      out.println(
          "Authentication is enabled. For details, run: "
              + cluster.clientCommand("status --user root"));
    }
  }

  /** Returns a member's table row. {@code process} is null if the member is not running. */
  private static List<String> row(
      LocalMember member, @Nullable ProcessHandle process, Reply reply) {
    MemberStatus status = reply.status();
    boolean responds = status != null || reply.needsCredentials();
    List<String> row = new ArrayList<>();
    row.add(Integer.toString(member.number()));
    row.add(member.name());
    row.add(process == null ? "-" : Long.toString(process.pid()));
    row.add(process == null ? "stopped" : responds ? "running" : "unreachable");
    row.add(member.clientUrl());
    row.add(member.engine());
    if (process != null && status != null) {
      row.add(Long.toHexString(status.memberId()));
      row.add(MemberFormat.role(status));
      row.add(Long.toString(status.raftTerm()));
      row.add(Long.toString(status.raftIndex()));
      row.add(Long.toString(status.raftAppliedIndex()));
      row.add(MemberFormat.size(status));
    }
    return row;
  }
}

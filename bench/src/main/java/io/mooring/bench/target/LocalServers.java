package io.mooring.bench.target;

import io.mooring.api.error.Secrets;
import io.mooring.api.os.FileOps;
import io.mooring.api.os.OperatingSystem;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.ProductionSettings;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster or a single member, with one child process per member. Mooring and etcd accept the same
 * flags, and both fsync every write before responding. A running cluster can be given read
 * replicas.
 */
public final class LocalServers implements Target {

  private static final int STOP_TIMEOUT_SECONDS = 30;
  private static final int MAX_UDP_ATTEMPTS = 20;
  private static final int MAX_PORT_RETRIES = 8;

  /** Matches both Mooring's message and the operating system's. */
  private static final Pattern PORT_TAKEN =
      Pattern.compile("(?i)cannot listen|address already in use");

  private final String name;
  private final List<String> baseCommand;
  private final Path directory;
  private final String token = UUID.randomUUID().toString();

  /** The voters, followed by any replicas. */
  private final List<Member> members = new ArrayList<>();

  private final Map<Integer, Process> processes = new ConcurrentSkipListMap<>(); // by member index
  private final List<LocalServers> variants = new ArrayList<>();
  private @Nullable ProductionSettings production;
  private @Nullable DelayProxy proxy;
  private long peerDelayNs;
  private List<List<String>> flags = List.of();
  private String initialCluster = "";
  private int portRetries;
  private boolean closed;

  private record Member(List<String> command, Endpoint client, Path data, Path log) {}

  /**
   * Creates the servers without starting them.
   *
   * @param name the target's name in the report
   * @param baseCommand the executable and its leading arguments
   * @param directory a new directory for the data, which is created at startup and deleted on close
   */
  public LocalServers(String name, List<String> baseCommand, Path directory) {
    this.name = name;
    this.baseCommand = baseCommand;
    this.directory = directory;
  }

  /** Creates certificates and enables TLS for the members. Must be called before they start. */
  public synchronized void enableTls(UnaryOperator<Path> issuer) throws IOException {
    checkOpen();
    production = new ProductionSettings(issuer.apply(directory.resolve("certs")));
  }

  /**
   * Delays traffic between members by this time in each direction. Must be called before they
   * start.
   */
  public synchronized void setPeerDelay(long nanoseconds) {
    peerDelayNs = nanoseconds;
  }

  /** Returns the security settings, or null unless {@link #enableTls} was called. */
  public @Nullable ProductionSettings production() {
    return production;
  }

  /**
   * Starts members on free ports.
   *
   * @throws IOException if a process cannot be started
   */
  public synchronized void start(int count) throws IOException {
    start(Collections.nCopies(count, List.of()));
  }

  /** Starts members on free ports, each with its own additional flags. */
  public synchronized void start(List<List<String>> flagsByMember) throws IOException {
    flags = flagsByMember;
    int count = flagsByMember.size();
    checkOpen();
    Files.createDirectories(directory);
    int[] ports = freePorts(3 * count);
    int[] advertised = new int[count];
    if (proxy == null && peerDelayNs > 0) {
      proxy = new DelayProxy(peerDelayNs);
    }
    for (int i = 0; i < count; i++) {
      advertised[i] = ports[proxy == null ? 2 * i + 1 : 2 * count + i];
      if (proxy != null) {
        proxy.forward(advertised[i], ports[2 * i + 1]);
      }
    }
    StringBuilder cluster = new StringBuilder();
    for (int i = 0; i < count; i++) {
      cluster.append(i == 0 ? "" : ",").append(memberName(i)).append('=');
      cluster.append(url(advertised[i]));
    }
    initialCluster = cluster.toString();
    for (int i = 0; i < count; i++) {
      members.add(newMember(memberName(i), ports[2 * i]));
      addFlags(
          i,
          List.of(
              "--listen-peer-urls",
              url(ports[2 * i + 1]),
              "--initial-advertise-peer-urls",
              url(advertised[i])));
      addFlags(i, flagsByMember.get(i));
    }
    startAll();
  }

  /**
   * Starts a read replica, which runs until the cluster is restarted empty.
   *
   * @param isProxy whether to start etcd's closest equivalent, a gRPC proxy
   * @return its client address
   */
  public synchronized Endpoint startReplica(boolean isProxy) throws IOException {
    int index = members.size();
    Member replica = newMember(memberName(index), freePorts(1)[0]);
    if (isProxy) {
      replica = new Member(proxyCommand(replica), replica.client, replica.data, replica.log);
    } else {
      replica.command.add("--read-replica");
    }
    members.add(replica);
    startMember(index);
    return replica.client;
  }

  private List<String> proxyCommand(Member replica) {
    List<String> command = new ArrayList<>(List.of(baseCommand.get(0), "grpc-proxy", "start"));
    command.add(
        "--endpoints=" + String.join(",", endpoints().stream().map(Endpoint::toString).toList()));
    command.add("--listen-addr=" + replica.client.host() + ":" + replica.client.port());
    command.add("--advertise-client-url="); // disables its health check, which can't verify our CA
    command.add("--data-dir=" + replica.data);
    command.addAll(production == null ? List.of() : production.proxyFlags());
    return command;
  }

  /**
   * If a member exited because its port was taken, restarts the affected members and returns true.
   * Any connection on this machine can take a port before the member starts listening on it.
   *
   * @param isEmpty whether the cluster has no data yet, and so can move to other ports
   */
  public synchronized boolean restartIfPortTaken(boolean isEmpty) throws IOException {
    if (!PORT_TAKEN.matcher(String.valueOf(exitLog())).find() || ++portRetries > MAX_PORT_RETRIES) {
      return false;
    }
    if (isEmpty) {
      wipe();
      members.clear();
      start(flags);
      return true;
    }
    for (Map.Entry<Integer, Process> started : processes.entrySet()) {
      if (!started.getValue().isAlive()) {
        startMember(started.getKey());
      }
    }
    return true;
  }

  /**
   * Returns a member's name, which is the target's name plus a number. Engine settings are
   * stripped, because a member name cannot contain them.
   */
  private String memberName(int index) {
    return name.replaceFirst(":.*", "") + (index + 1);
  }

  /**
   * Returns another cluster with the same command, without starting it. Closing this cluster also
   * closes the variant.
   *
   * @param suffix used in its name and as its directory
   */
  public synchronized LocalServers variant(String suffix) throws IOException {
    checkOpen();
    LocalServers variant =
        new LocalServers(name + "-" + suffix, baseCommand, directory.resolve(suffix));
    variant.setPeerDelay(peerDelayNs);
    variants.add(variant);
    return variant;
  }

  /** Returns the path for a file that is deleted along with the members' data. */
  public Path file(String fileName) {
    return directory.resolve(fileName);
  }

  /** Returns a loopback address whose port is free for both TCP and UDP. */
  public static InetSocketAddress freeDnsAddress() throws IOException {
    for (int attempt = 1; ; attempt++) {
      InetSocketAddress address =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), freePorts(1)[0]);
      try {
        new DatagramSocket(address).close();
        return address;
      } catch (BindException taken) {
        if (attempt == MAX_UDP_ATTEMPTS) {
          throw taken;
        }
      }
    }
  }

  /** Prevents starting a process after {@link #close}, because nothing would stop it. */
  private void checkOpen() throws IOException {
    if (closed) {
      throw new IOException(name + " was stopped");
    }
  }

  /** Returns a member with the flags that voters and replicas share. */
  private Member newMember(String member, int clientPort) {
    Path data = directory.resolve(member);
    List<String> command = new ArrayList<>(baseCommand);
    command.addAll(
        List.of(
            "--name",
            member,
            "--data-dir",
            data.toString(),
            "--listen-client-urls",
            url(clientPort),
            "--advertise-client-urls",
            url(clientPort),
            "--initial-cluster",
            initialCluster,
            "--initial-cluster-token",
            token));
    command.addAll(production == null ? List.of() : production.flags());
    return new Member(
        command, Endpoint.parse(url(clientPort)), data, directory.resolve(member + ".log"));
  }

  private String url(int port) {
    return new Endpoint("127.0.0.1", port, production != null).toString();
  }

  private static int[] freePorts(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      int[] ports = new int[count];
      for (int i = 0; i < count; i++) {
        ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        sockets.add(socket);
        ports[i] = socket.getLocalPort();
      }
      return ports;
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }

  /** Starts one member, which must not be running. */
  public synchronized void startMember(int index) throws IOException {
    checkOpen();
    Member member = members.get(index);
    ProcessBuilder builder =
        new ProcessBuilder(member.command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(member.log.toFile()))
            .redirectInput(OperatingSystem.NULL_DEVICE);
    // Don't let the user's server settings affect the measured members. Keep only the plug-in
    // paths.
    builder
        .environment()
        .keySet()
        .removeIf(key -> key.matches("(ETCD|MOORING)_(?!CLASSPATH$|PLUGIN_DIR$).*"));
    processes.put(index, builder.start());
  }

  /** Adds flags that apply from a member's next startup. They override earlier ones. */
  public synchronized void addFlags(int index, List<String> extraFlags) {
    members.get(index).command.addAll(extraFlags);
  }

  /** Deletes the data of one member, which must not be running. */
  public void deleteData(int index) {
    deleteAll(members.get(index).data);
  }

  /** Kills all members, deletes their data, and starts them as a new cluster. */
  public synchronized void startEmpty() throws IOException {
    checkOpen();
    wipe();
    startAll();
  }

  private void wipe() {
    killAll();
    members.forEach(member -> deleteAll(member.data));
    processes.keySet().removeIf(index -> index >= flags.size());
    members.subList(flags.size(), members.size()).clear();
  }

  /** Starts all members, none of which may be running. */
  public void startAll() throws IOException {
    for (int i = 0; i < members.size(); i++) {
      startMember(i);
    }
  }

  public void killAll() {
    processes.keySet().forEach(this::kill);
  }

  /**
   * Kills all members, when a workload doesn't need them. {@link #exitLog} does not report their
   * exit.
   */
  public void killAndForget() {
    killAll();
    processes.clear();
  }

  /**
   * Stops one member gracefully, as a process supervisor would, and waits for it to exit. Kills it
   * after a timeout.
   */
  public void stop(int index) {
    @Nullable Process process = processes.get(index);
    if (process != null) {
      process.destroy();
      process.onExit().completeOnTimeout(process, STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
    kill(index);
  }

  /** Kills one member with SIGKILL, and waits for it to exit. */
  public void kill(int index) {
    @Nullable Process process = processes.get(index);
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** Returns the last log lines of a member that has exited, or null if all are running. */
  public @Nullable String exitLog() {
    for (Map.Entry<Integer, Process> started : processes.entrySet()) {
      if (!started.getValue().isAlive()) {
        try {
          List<String> lines = Files.readAllLines(members.get(started.getKey()).log);
          return String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size()));
        } catch (IOException e) {
          return "the process exited and its log cannot be read";
        }
      }
    }
    return null;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public List<Endpoint> endpoints() {
    return members.stream().limit(flags.size()).map(member -> member.client).toList();
  }

  @Override
  public List<Long> processes() {
    return processes.values().stream().filter(Process::isAlive).map(Process::pid).toList();
  }

  @Override
  public String command() {
    return Secrets.hideInCommand(members.get(0).command);
  }

  /** Measures the data directory of one member. */
  public double diskBytes(int index) throws IOException {
    return DiskUsage.of(members.get(index).data, List.of()).totalBytes();
  }

  /**
   * Measures the members' files. {@code dataBytes} is the size of the keys and values on each
   * member.
   */
  public DiskUsage diskUsage(long dataBytes) throws IOException {
    DiskUsage files = DiskUsage.of(directory, members.stream().map(member -> member.data).toList());
    boolean isOnHeap =
        Collections.indexOfSubList(baseCommand, List.of("--storage-engine", "memory")) >= 0;
    return isOnHeap ? files.withLogAsStore(members.size() * dataBytes) : files;
  }

  @Override
  public synchronized void close() {
    closed = true;
    variants.forEach(LocalServers::close);
    IntStream.range(0, members.size()).parallel().forEach(this::stop);
    if (proxy != null) {
      proxy.close();
    }
    deleteAll(directory);
  }

  /** Deletes a directory recursively, on a best-effort basis. */
  public static void deleteAll(Path directory) {
    try {
      FileOps.deleteTree(directory);
    } catch (IOException e) {
      // Nothing more can be done. The directory's name identifies it as the benchmark's.
    }
  }
}

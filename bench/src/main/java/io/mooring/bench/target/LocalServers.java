package io.mooring.bench.target;

import io.mooring.api.error.Secrets;
import io.mooring.api.os.FileOps;
import io.mooring.api.os.OperatingSystem;
import io.mooring.bench.client.Endpoint;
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
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Members of one cluster, or a single member, each in a process of its own. Mooring and etcd take
 * the same flags. Both sync every write to the disk before they answer it.
 */
public final class LocalServers implements Target {

  private static final int STOP_SECONDS = 30;
  private static final int UDP_ATTEMPTS = 20;
  private static final int PORT_RETRIES = 8;

  /** As Mooring says it, and as the system does. */
  private static final Pattern PORT_TAKEN =
      Pattern.compile("(?i)cannot listen|address already in use");

  private final String name;
  private final List<String> program;
  private final Path directory;
  private final List<Member> members = new ArrayList<>();
  private final Map<Integer, Process> processes = new ConcurrentSkipListMap<>(); // by member
  private final List<LocalServers> variants = new ArrayList<>();
  private @Nullable Production production;
  private @Nullable DelayProxy proxy;
  private long peerDelayNs;
  private List<List<String>> flags = List.of();
  private int portRetries;
  private boolean closed;

  private record Member(List<String> command, Endpoint client, Path data, Path log) {}

  /**
   * Creates servers that do not run yet.
   *
   * @param name the target's name in the report
   * @param program the program and its first arguments
   * @param directory a new directory for the data, which is created, and deleted in the end
   */
  public LocalServers(String name, List<String> program, Path directory) {
    this.name = name;
    this.program = program;
    this.directory = directory;
  }

  /** Gives the members certificates and their flags. Before the start. */
  public synchronized void secure(UnaryOperator<Path> issuer) throws IOException {
    checkOpen();
    production = new Production(issuer.apply(directory.resolve("certs")));
  }

  /** Delays the traffic between members by this time in each direction. Before the start. */
  public synchronized void delayPeers(long nanoseconds) {
    peerDelayNs = nanoseconds;
  }

  /** Returns null unless the members are {@linkplain #secure secured}. */
  public @Nullable Production production() {
    return production;
  }

  /**
   * Starts members on free ports.
   *
   * @throws IOException when the program cannot be started
   */
  public synchronized void start(int count) throws IOException {
    start(Collections.nCopies(count, List.of()));
  }

  /** Starts members on free ports, each with its further flags. */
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
    for (int i = 0; i < count; i++) {
      members.add(
          member(memberName(i), ports[2 * i], ports[2 * i + 1], advertised[i], cluster.toString()));
      members.get(i).command.addAll(flagsByMember.get(i));
    }
    startAll();
  }

  /**
   * Starts members again if one has ended because its port was taken, and returns whether it did. A
   * port is free for any connection of this machine until its member listens.
   *
   * @param isEmpty whether the cluster has no data yet, so that it can move to other ports
   */
  public synchronized boolean retryTakenPort(boolean isEmpty) throws IOException {
    if (!PORT_TAKEN.matcher(String.valueOf(failure())).find() || ++portRetries > PORT_RETRIES) {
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

  /** The name of a target may have the settings of its engine, which no member's name can. */
  private String memberName(int index) {
    return name.replaceFirst(":.*", "") + (index + 1);
  }

  /**
   * Returns another cluster of the same program, which does not run yet. It is closed with these
   * servers at the latest.
   *
   * @param suffix for its name and its directory
   */
  public synchronized LocalServers variant(String suffix) throws IOException {
    checkOpen();
    LocalServers variant =
        new LocalServers(name + "-" + suffix, program, directory.resolve(suffix));
    variant.delayPeers(peerDelayNs);
    variants.add(variant);
    return variant;
  }

  /** Returns the place of a file that is deleted with the members' data. */
  public Path file(String fileName) {
    return directory.resolve(fileName);
  }

  /** Returns an address on the loopback whose port is free for both TCP and UDP. */
  public static InetSocketAddress freeDnsAddress() throws IOException {
    for (int attempt = 1; ; attempt++) {
      InetSocketAddress address =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), freePorts(1)[0]);
      try {
        new DatagramSocket(address).close();
        return address;
      } catch (BindException taken) {
        if (attempt == UDP_ATTEMPTS) {
          throw taken;
        }
      }
    }
  }

  /** Nothing is started any more once the program ends, since nobody would stop it. */
  private void checkOpen() throws IOException {
    if (closed) {
      throw new IOException(name + " was stopped");
    }
  }

  private Member member(
      String member, int clientPort, int peerPort, int advertisedPort, String cluster) {
    Path data = directory.resolve(member);
    List<String> command = new ArrayList<>(program);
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
            "--listen-peer-urls",
            url(peerPort),
            "--initial-advertise-peer-urls",
            url(advertisedPort),
            "--initial-cluster",
            cluster));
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

  /** Starts one member, which must not run. */
  public synchronized void startMember(int index) throws IOException {
    checkOpen();
    Member member = members.get(index);
    ProcessBuilder builder =
        new ProcessBuilder(member.command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(member.log.toFile()))
            .redirectInput(OperatingSystem.NULL_DEVICE);
    // Settings for a server of the user must not change the measured ones. Plug-ins stay.
    builder
        .environment()
        .keySet()
        .removeIf(key -> key.matches("(ETCD|MOORING)_(?!CLASSPATH$|PLUGIN_DIR$).*"));
    processes.put(index, builder.start());
  }

  /** Gives a member further flags from its next start on. They override earlier ones. */
  public synchronized void addFlags(int index, List<String> more) {
    members.get(index).command.addAll(more);
  }

  /** Deletes the data of one member, which must not run. */
  public void deleteData(int index) {
    deleteAll(members.get(index).data);
  }

  /** Ends all members, deletes their data, and starts them as a new cluster. */
  public synchronized void startEmpty() throws IOException {
    checkOpen();
    wipe();
    startAll();
  }

  private void wipe() {
    killAll();
    members.forEach(member -> deleteAll(member.data));
  }

  /** Starts all members, of which none may run. */
  public void startAll() throws IOException {
    for (int i = 0; i < members.size(); i++) {
      startMember(i);
    }
  }

  /** Ends all members at once. */
  public void killAll() {
    processes.keySet().forEach(this::kill);
  }

  /** Ends all members for a load that does without them, so that their end is no failure. */
  public void dismiss() {
    killAll();
    processes.clear();
  }

  /** Stops one member as a supervisor would, and waits until it is gone. */
  public void stop(int index) {
    @Nullable Process process = processes.get(index);
    if (process != null) {
      process.destroy();
      process.onExit().completeOnTimeout(process, STOP_SECONDS, TimeUnit.SECONDS).join();
    }
    kill(index);
  }

  /** Ends one member at once, as a power cut would, and waits until it is gone. */
  public void kill(int index) {
    @Nullable Process process = processes.get(index);
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** Returns the last lines of a member's log if it has ended by itself; null while it runs. */
  public @Nullable String failure() {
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
    return members.stream().map(member -> member.client).toList();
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
    return DiskUse.of(members.get(index).data, List.of()).totalBytes();
  }

  /** Measures the files of the members, each of which has so many bytes of keys and values. */
  public DiskUse diskUse(long dataBytes) throws IOException {
    DiskUse files = DiskUse.of(directory, members.stream().map(member -> member.data).toList());
    boolean isOnHeap =
        Collections.indexOfSubList(program, List.of("--storage-engine", "memory")) >= 0;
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

  /** Deletes a directory with all that is in it, as far as that is possible. */
  public static void deleteAll(Path directory) {
    try {
      FileOps.deleteTree(directory);
    } catch (IOException e) {
      // Nothing more can be done; the directory's name says whose it is.
    }
  }
}

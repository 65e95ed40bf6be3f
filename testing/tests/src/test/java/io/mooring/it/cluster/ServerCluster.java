package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberAddResponse;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberRemoveResponse;
import io.mooring.api.etcdserverpb.MemberUpdateRequest;
import io.mooring.api.etcdserverpb.MemberUpdateResponse;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.MoveLeaderResponse;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real processes, of Mooring or of etcd, whose members communicate through a {@link
 * PeerNet}. Members are identified by their number, from 0. Not thread-safe.
 */
public final class ServerCluster implements AutoCloseable {

  private static final Duration LIMIT = Duration.ofSeconds(180);
  private static final Duration POLL = Duration.ofMillis(20);

  /** Errors of a membership change that will be possible soon. */
  private static final String NOT_YET =
      ".*(unhealthy cluster|not enough started members|in sync with leader).*";

  private static final long ADMIN_TIMEOUT_MS = 5_000;

  private final Path directory;
  private final List<Member> members = new CopyOnWriteArrayList<>();
  private final List<String> peerUrls = new ArrayList<>();

  /** Members that join an existing cluster without data. */
  private final Set<Integer> joining = new HashSet<>();

  /** Read replicas, which are numbered like members. */
  private final Set<Integer> replicaNumbers = new HashSet<>();

  /** The network numbers them after the members. */
  private final List<Member> strangers = new CopyOnWriteArrayList<>();

  /** The network numbers them last, and its faults for whole members spare their links. */
  private final List<Member> replicas = new CopyOnWriteArrayList<>();

  private final PeerNet net =
      new PeerNet(() ->
          Stream.of(members, strangers, replicas).flatMap(List::stream).map(Member::pid).toList());

  /** Whether members reach each other through {@link #net}. */
  private final boolean proxied;

  private ServerCluster(Path directory, boolean proxied) {
    this.directory = directory;
    this.proxied = proxied;
  }

  /**
   * Starts a new cluster and waits until all members agree on a leader.
   *
   * @param directory the parent directory of the members' data
   * @param programs one program for each member; they may differ
   */
  public static ServerCluster start(Path directory, List<Program> programs) {
    return start(new ServerCluster(directory, true), programs);
  }

  /**
   * Starts a new cluster whose members connect to each other without the proxies of {@link #net}.
   * As between machines, a connection to a member that was killed is refused.
   */
  public static ServerCluster startDirect(Path directory, List<Program> programs) {
    return start(new ServerCluster(directory, false), programs);
  }

  private static ServerCluster start(ServerCluster cluster, List<Program> programs) {
    try {
      programs.forEach(cluster::prepare);
      String initial = cluster.initialCluster();
      for (int i = 0; i < programs.size(); i++) {
        cluster.members.get(i).start(cluster.peerUrls.get(i), initial, "new");
      }
      cluster.awaitLeader();
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /** Starts a new cluster whose members all run the same program. */
  public static ServerCluster start(Path directory, Program program, int size) {
    return start(directory, java.util.Collections.nCopies(size, program));
  }

  /** Returns the client ports of all members. */
  public List<Integer> clientPorts() {
    return members.stream().map(Member::clientPort).toList();
  }

  /** Returns the network between the members. */
  public PeerNet net() {
    return net;
  }

  /** Returns the status that a member reports, or null if it does not answer in time. */
  public @Nullable StatusResponse status(int member) {
    return members.get(member).status();
  }

  /** Returns the id of a member, which must be able to answer. */
  public long memberId(int member) {
    return awaitStatus(member).getHeader().getMemberId();
  }

  /** Returns the term of a member, which must be able to answer. */
  public long term(int member) {
    return awaitStatus(member).getRaftTerm();
  }

  /** A member under load may miss the short time-out of one call. */
  private StatusResponse awaitStatus(int member) {
    return Objects.requireNonNull(
        Awaitility.await().pollDelay(Duration.ZERO).until(() -> status(member), Objects::nonNull));
  }

  /** Waits until all running members report the same leader, and returns its number. */
  public int awaitLeader() {
    return awaitLeaderAmong(
        IntStream.range(0, members.size()).filter(i -> members.get(i).isAlive()).toArray());
  }

  /**
   * Waits until the given members report one of themselves as the leader, and returns its number.
   */
  public int awaitLeaderAmong(int... some) {
    AtomicInteger leader = new AtomicInteger(-1);
    try {
      Awaitility.await("a leader")
          .atMost(LIMIT)
          .pollInterval(POLL)
          .failFast("a member has ended", () -> !allAlive(some))
          .until(() -> {
            leader.set(leaderOf(some));
            return leader.get() >= 0;
          });
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      throw new IllegalStateException("no leader; " + outputs(), e);
    }
    return leader.get();
  }

  private boolean allAlive(int... some) {
    return IntStream.of(some).allMatch(member -> members.get(member).isAlive());
  }

  private int leaderOf(int... some) {
    List<StatusResponse> answers =
        IntStream.of(some).mapToObj(this::status).filter(Objects::nonNull).toList();
    if (answers.size() < some.length
        || answers.stream().mapToLong(StatusResponse::getLeader).distinct().count() != 1) {
      return -1;
    }
    for (int i = 0; i < some.length; i++) {
      StatusResponse answer = answers.get(i);
      if (answer.getLeader() != 0 && answer.getHeader().getMemberId() == answer.getLeader()) {
        return some[i];
      }
    }
    return -1;
  }

  /**
   * Returns the running member that reports itself as the leader in the newest term, or -1 if there
   * is none. Does not wait.
   */
  public int leaderNow() {
    int leader = -1;
    long newest = -1;
    for (int member = 0; member < members.size(); member++) {
      StatusResponse answer = members.get(member).isAlive() ? status(member) : null;
      if (answer != null
          && answer.getLeader() == answer.getHeader().getMemberId()
          && answer.getRaftTerm() > newest) {
        leader = member;
        newest = answer.getRaftTerm();
      }
    }
    return leader;
  }

  /** Has the leader hand over to a member. */
  public void makeLeader(int member) {
    MoveLeaderRequest request =
        MoveLeaderRequest.newBuilder().setTargetID(memberId(member)).build();
    Awaitility.await("a hand-over")
        .until(() -> {
          try (RawClient leader = new RawClient(clientPorts().get(awaitLeader()))) {
            return leader
                .call(
                    "etcdserverpb.Maintenance/MoveLeader",
                    request,
                    MoveLeaderResponse.getDefaultInstance())
                .ok();
          }
        });
  }

  /** Returns the output of a member since its last start. */
  public String output(int member) {
    return members.get(member).output();
  }

  /** Kills a member with SIGKILL, which simulates a power cut. */
  public void kill9(int member) {
    members.get(member).kill9();
  }

  /** Kills all members at the same moment, which simulates a power cut. */
  public void kill9All() {
    Member.signal("KILL", members.stream().map(Member::pid).toList());
    members.forEach(Member::kill9);
  }

  /** Makes a killed member run another program after its next start. */
  public void becomes(int member, Program program) {
    members.get(member).becomes(program);
  }

  /** Copies the data of a killed member. */
  public void backUp(int member, Path target) {
    members.get(member).backUp(target);
  }

  /** Replaces the data of a killed member by a copy. */
  public void putBack(int member, Path copy) {
    members.get(member).putBack(copy);
  }

  /** Restarts a member that was killed, or one that was wiped and added again. */
  public void restart(int member) {
    restart(member, joining.contains(member) ? "existing" : "new");
  }

  /** Restarts a member with a value for {@code initial-cluster-state}. */
  public void restart(int member, String state) {
    members.get(member).start(peerUrls.get(member), initialCluster(), state);
  }

  /** Asks a member to stop, and waits until its process has ended. */
  public void sigterm(int member) {
    members.get(member).sigterm();
  }

  /** Returns a member's process, which may have ended by itself. */
  public ServerProcess process(int member) {
    return members.get(member).running();
  }

  /** Returns whether a member's process is running. */
  public boolean isAlive(int member) {
    return members.get(member).isAlive();
  }

  /**
   * Starts a process that claims to be one of the members, at an address that the cluster does not
   * know.
   */
  Member stranger(String name, Program program, Path dataDir) {
    Member stranger = new Member(name, program, dataDir);
    strangers.add(stranger);
    stranger.start(ServerProcess.url(stranger.peerPort()), initialCluster(), "new");
    return stranger;
  }

  /**
   * Starts a read replica, waits until it serves, and returns its client port.
   *
   * @param program must include {@code --read-replica}
   */
  int startReplica(Program program) {
    String name = "r" + replicas.size();
    Member replica = new Member(name, program, directory.resolve(name));
    replicas.add(replica);
    replica.start(program.url(replica.peerPort()), initialCluster(), "new");
    Awaitility.await("a read replica")
        .atMost(LIMIT)
        .pollInterval(POLL)
        .failFast(() -> assertThat(replica.isAlive()).as(replica::output).isTrue())
        .until(replica::status, Objects::nonNull);
    return replica.clientPort();
  }

  /** Returns the data directory of a member. */
  public Path dataDir(int member) {
    return members.get(member).dataDir();
  }

  /**
   * Gives a killed member a new address, and announces it to the cluster through another member.
   * The old address no longer works.
   */
  public void moves(int through, int member, long memberId) {
    members.get(member).moves();
    peerUrls.set(member, ServerProcess.url(net.move(member, members.get(member).peerPort())));
    MemberUpdateRequest request =
        MemberUpdateRequest.newBuilder().setID(memberId).addPeerURLs(peerUrls.get(member)).build();
    admin(through, "MemberUpdate", request, MemberUpdateResponse.getDefaultInstance());
  }

  /** Pauses a member's process. */
  public void pause(int member) {
    members.get(member).pause();
  }

  /** Resumes a paused member. */
  public void resume(int member) {
    members.get(member).resume();
  }

  /**
   * Deletes the data of a killed member. The member must then be removed from the cluster and added
   * again.
   */
  public void wipe(int member) {
    members.get(member).wipe();
    joining.add(member);
  }

  /**
   * Adds a new voter to the cluster through one of its members, and starts it.
   *
   * @return the number of the new member
   */
  public int add(int through, Program program) {
    int number = prepare(program);
    joining.add(number);
    announce(through, number);
    restart(number);
    return number;
  }

  /**
   * Adds a new learner to the cluster through one of its members. {@link #restart} then starts it.
   *
   * @return the number of the new member
   */
  public int announceLearner(int through, Program program) {
    int number = prepare(program);
    joining.add(number);
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addPeerURLs(peerUrls.get(number)).setIsLearner(true).build();
    admin(through, "MemberAdd", request, MemberAddResponse.getDefaultInstance());
    return number;
  }

  /**
   * Starts a program that has {@code --read-replica}, and does not wait until it is ready.
   *
   * @return the number of the replica
   */
  public int addReplica(Program program) {
    int number = prepare(program);
    replicaNumbers.add(number);
    restart(number);
    return number;
  }

  /**
   * Promotes a learner to a voter through one of the members. Waits until the learner has caught
   * up.
   */
  public void promote(int through, long memberId) {
    MemberPromoteRequest request = MemberPromoteRequest.newBuilder().setID(memberId).build();
    admin(through, "MemberPromote", request, MemberPromoteResponse.getDefaultInstance());
  }

  /** Waits until a member's process has ended by itself, and returns the exit code. */
  public int awaitEnd(int member) {
    return members.get(member).awaitEnd();
  }

  /** Returns the URL at which the others reach a member. */
  public String peerUrl(int member) {
    return peerUrls.get(member);
  }

  /** Adds a wiped member to the cluster again, through another member. It gets a new id. */
  public void announce(int through, int member) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addPeerURLs(peerUrls.get(member)).build();
    admin(through, "MemberAdd", request, MemberAddResponse.getDefaultInstance());
  }

  /** Removes the member with an id from the cluster, through one of the members. */
  public void remove(int through, long memberId) {
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(memberId).build();
    admin(through, "MemberRemove", request, MemberRemoveResponse.getDefaultInstance());
  }

  @Override
  public void close() {
    RuntimeException failure = null;
    for (Member member : Stream.concat(replicas.stream(), members.stream()).toList()) {
      try {
        member.close();
      } catch (RuntimeException e) { // the other members must be closed too
        failure = e;
      }
    }
    net.close();
    if (failure != null) {
      throw failure;
    }
  }

  private int prepare(Program program) {
    int number = members.size();
    Member member = new Member("m" + number, program, directory.resolve("m" + number));
    int port = proxied ? net.add(member.peerPort()) : member.peerPort();
    peerUrls.add(program.url(port));
    members.add(member);
    return number;
  }

  private String initialCluster() {
    return IntStream.range(0, members.size())
        .filter(i -> !replicaNumbers.contains(i))
        .mapToObj(i -> members.get(i).name() + "=" + peerUrls.get(i))
        .collect(Collectors.joining(","));
  }

  /**
   * Repeats a membership change until the cluster is ready for it. Only refused requests are
   * repeated, so the change is not applied twice.
   */
  private <R extends Message> void admin(int through, String method, Message request, R reply) {
    try (RawClient client = new RawClient(members.get(through).clientPort(), ADMIN_TIMEOUT_MS)) {
      Awaitility.await(method)
          .atMost(LIMIT)
          .pollInterval(POLL)
          .until(() -> {
            Reply<R> answer = client.call("etcdserverpb.Cluster/" + method, request, reply);
            boolean again =
                !answer.ok() && String.valueOf(answer.status().getDescription()).matches(NOT_YET);
            if (!answer.ok() && !again) {
              throw new IllegalStateException(method + ": " + answer.status());
            }
            return answer.ok();
          });
    }
  }

  /** Returns the outputs of all members, for the message of a failure. */
  public String outputs() {
    return members.stream()
        .map(member -> member.name() + ":\n" + member.output())
        .collect(Collectors.joining("\n"));
  }
}

package io.mooring.bench.target;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The members to which the clients send requests.
 *
 * <p>This affects the results, because a follower forwards writes to the leader and contacts it
 * before each linearizable read. Real clients know all members and spread their requests across
 * them.
 */
public enum Recipients {
  /** All clients send to the leader. */
  LEADER,
  /** The clients are spread evenly across the followers. */
  FOLLOWERS,
  /** The clients are spread evenly across all members. */
  ALL;

  private static final int ELECTION_WAIT_SECONDS = 10;
  private static final int POLL_MS = 50;

  /**
   * Returns the addresses of the members that this choice currently selects. An election can change
   * them.
   */
  public List<Endpoint> select(List<Endpoint> members, GrpcConnector connector) throws IOException {
    if (this == ALL) {
      return members;
    }
    Endpoint leader = members.get(leader(members, connector));
    List<Endpoint> followers = new ArrayList<>(members);
    followers.remove(leader);
    return this == LEADER ? List.of(leader) : followers;
  }

  /**
   * Returns the index of the leader, waiting for any election to finish.
   *
   * @throws IOException if none of these members is the leader
   */
  public static int leader(List<Endpoint> members, GrpcConnector connector) throws IOException {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(ELECTION_WAIT_SECONDS);
    do {
      for (int i = 0; i < members.size(); i++) {
        StatusResponse status = status(members.get(i), connector);
        if (status.getLeader() == status.getHeader().getMemberId()) {
          return i;
        }
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
    } while (System.nanoTime() - deadlineNs < 0);
    throw new IOException("none of " + members + " is the leader; list all members in --endpoints");
  }

  public static StatusResponse status(Endpoint member, GrpcConnector connector) throws IOException {
    return connector.call(
        member,
        "/etcdserverpb.Maintenance/Status",
        StatusRequest.getDefaultInstance(),
        StatusResponse.parser());
  }

  /**
   * Returns a sentence for the report on which members receive the requests; empty for a single
   * member.
   */
  public String describe(int members) {
    if (members == 1) {
      return "";
    }
    return switch (this) {
      case ALL -> " Clients are spread across all %s members.".formatted(members);
      case LEADER -> " All clients use the leader of %s members.".formatted(members);
      case FOLLOWERS ->
          " Clients are spread across the followers of a %s-member cluster.".formatted(members);
    };
  }
}

package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.base.StartupException;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.SafeText;
import io.mooring.client.MemberStatus;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A cluster's member list, with lookup by name, ID or peer URL. A member has no name until it first
 * starts, and names need not be unique.
 *
 * @param members sorted by name
 */
record MemberList(RemoteCluster cluster, List<Member> members) {

  /** Reads the member list linearizably, which requires a leader. */
  static MemberList read(RemoteCluster cluster) {
    return read(cluster, true);
  }

  /** Reads the connected member's local member list, which may be stale. */
  static MemberList readLocal(RemoteCluster cluster) {
    return read(cluster, false);
  }

  private static MemberList read(RemoteCluster cluster, boolean linearizable) {
    MemberListRequest request =
        MemberListRequest.newBuilder().setLinearizable(linearizable).build();
    var rpc = linearizable ? Rpc.MEMBER_LIST : Rpc.SERIALIZABLE_MEMBER_LIST;
    List<Member> members = await(cluster.transport().call(Call.of(rpc, request))).getMembersList();
    return new MemberList(
        cluster, members.stream().sorted(Comparator.comparing(Member::getName)).toList());
  }

  static String id(Member member) {
    return Long.toHexString(member.getID());
  }

  /** Returns a member's name and ID for use in messages. */
  static String label(Member member) {
    return member.getName().isEmpty()
        ? id(member)
        : SafeText.of(member.getName()) + " (" + id(member) + ")";
  }

  /** Returns the member's name if it is unambiguous, or else its ID. */
  String uniqueName(Member member) {
    return matches(member.getName()).equals(List.of(member)) ? member.getName() : id(member);
  }

  /**
   * Returns the member with this name, ID or peer URL.
   *
   * @throws StartupException unless exactly one member matches
   */
  Member find(String nameIdOrUrl) {
    List<Member> found = matches(nameIdOrUrl);
    if (found.isEmpty()) {
      List<String> names = members.stream().map(this::uniqueName).toList();
      throw new StartupException(
          "no such member: " + SafeText.of(nameIdOrUrl) + Hints.choices(nameIdOrUrl, names));
    }
    if (found.size() > 1) {
      throw new StartupException(
          "multiple members are named %s; specify one by ID: %s"
              .formatted(
                  SafeText.of(nameIdOrUrl),
                  found.stream().map(MemberList::id).collect(Collectors.joining(", "))));
    }
    return found.get(0);
  }

  private List<Member> matches(String nameIdOrUrl) {
    if (nameIdOrUrl.isEmpty()) {
      return List.of();
    }
    String id = nameIdOrUrl.replaceFirst("^0+", "");
    return members.stream()
        .filter(member ->
            member.getName().equals(nameIdOrUrl)
                || id(member).equalsIgnoreCase(id)
                || member.getPeerURLsList().contains(nameIdOrUrl))
        .toList();
  }

  /** Returns a URL at which the leader responds. */
  String leaderUrl() {
    long leaderId = await(cluster.client().cluster().status()).leaderId();
    return members.stream()
        .filter(member -> member.getID() == leaderId)
        .findAny()
        .flatMap(this::reachableUrl)
        .orElseThrow(() ->
            new StartupException("the leader is unreachable; add its client URL to --endpoints"));
  }

  /**
   * Returns a URL at which the member responds. Tries its advertised URLs first, then the
   * configured endpoints, which may be the only way to reach it.
   */
  Optional<String> reachableUrl(Member member) {
    return Stream.concat(member.getClientURLsList().stream(), cluster.endpoints().stream())
        .distinct()
        .filter(url -> status(url).filter(it -> it.memberId() == member.getID()).isPresent())
        .findFirst();
  }

  private Optional<MemberStatus> status(String url) {
    try {
      return Optional.of(await(cluster.client().cluster().status(url)));
    } catch (MooringException | IllegalArgumentException unreachable) {
      return Optional.empty();
    }
  }

  /** Returns advice on what to do about unreachable voting members. */
  String adviceForUnreachableVoters() {
    List<String> lines =
        members.stream()
            .filter(member -> !member.getIsLearner() && reachableUrl(member).isEmpty())
            .map(member ->
                ("Member %s is unreachable. Start it or, if it is permanently lost, first run:"
                        + " %s")
                    .formatted(label(member), Hints.command("member remove", uniqueName(member))))
            .toList();
    return lines.isEmpty()
        ? "All voting members respond, but some are not connected to each other; check their"
            + " logs"
        : String.join("\n", lines);
  }
}

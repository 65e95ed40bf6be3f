package io.mooring.cli.importing;

import io.mooring.api.authpb.Permission;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthStatusRequest;
import io.mooring.api.etcdserverpb.AuthStatusResponse;
import io.mooring.api.etcdserverpb.AuthUserGetRequest;
import io.mooring.api.etcdserverpb.AuthUserListRequest;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.base.StartupException;
import io.mooring.cli.command.SafeText;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.member.bootstrap.RemoteCluster.UnavailableException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Verifies that the target has the same history, users and roles as the source. */
final class StoreComparison {

  /** The timeout for calls that read the entire store. */
  private static final Duration HASH_TIMEOUT = Duration.ofMinutes(30);

  private final RemoteCluster source;
  private final RemoteCluster target;

  StoreComparison(RemoteCluster source, RemoteCluster target) {
    this.source = source;
    this.target = target;
  }

  /**
   * Compares all keys, values and revisions since the last compaction. The target is first
   * compacted to the same revision as the source.
   *
   * @param revision the last revision to compare, which both stores must have reached
   * @return the hash, which is the same for both stores
   * @throws StartupException if the stores differ
   */
  String check(long revision) {
    HashKVResponse sourceHash = hash(source, revision);
    HashKVResponse targetHash = hash(target, revision);
    while (targetHash.getCompactRevision() < sourceHash.getCompactRevision()) {
      CompactionRequest compaction =
          CompactionRequest.newBuilder()
              .setRevision(sourceHash.getCompactRevision())
              .setPhysical(true)
              .build();
      target.call(Rpc.COMPACT, compaction, HASH_TIMEOUT);
      sourceHash = hash(source, revision);
      targetHash = hash(target, revision);
    }
    if (targetHash.getCompactRevision() > sourceHash.getCompactRevision()) {
      throw new StartupException(
          ("cannot compare the stores: the target is compacted at revision %s and the source"
                  + " at %s. Compact the source to the same revision, then run this command again")
              .formatted(targetHash.getCompactRevision(), sourceHash.getCompactRevision()));
    }
    if (targetHash.getHash() != sourceHash.getHash()) {
      throw new StartupException(
          String.format(
              Locale.ROOT,
              "the stores differ at revision %d: HashKV is %08x on the source and %08x on the"
                  + " target. %s, and run this command before starting the target so that its"
                  + " leases do not expire",
              revision,
              sourceHash.getHash(),
              targetHash.getHash(),
              ImportCommand.START_OVER));
    }
    return String.format(Locale.ROOT, "%08x", targetHash.getHash());
  }

  private static HashKVResponse hash(RemoteCluster cluster, long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    try {
      return cluster.call(Rpc.HASH_KV, request, HASH_TIMEOUT);
    } catch (UnavailableException e) {
      throw e;
    } catch (StartupException e) {
      throw new StartupException(
          "cannot compare the stores at revision %s: %s. Was that revision compacted? %s"
              .formatted(revision, e.getMessage(), ImportCommand.START_OVER));
    }
  }

  /**
   * Compares users and roles, which are not replicated. Passwords cannot be read, so only the auth
   * revision reveals a change to one. That revision alone is not enough, because different changes
   * on each side advance it equally.
   *
   * @return a description of each difference
   */
  List<String> authDifferences(PrintStream out) {
    List<String> differences = new ArrayList<>();
    addDifferences("user", users(source), users(target), differences);
    addDifferences("role", roles(source), roles(target), differences);
    AuthStatusResponse sourceStatus;
    AuthStatusResponse targetStatus;
    try {
      sourceStatus = source.call(Rpc.AUTH_STATUS, AuthStatusRequest.getDefaultInstance());
      targetStatus = target.call(Rpc.AUTH_STATUS, AuthStatusRequest.getDefaultInstance());
    } catch (UnavailableException e) {
      throw e;
    } catch (StartupException e) {
      out.println(
          "cannot compare passwords or whether authentication is enabled, which requires etcd 3.5: "
              + e.getMessage());
      return differences;
    }
    if (sourceStatus.getEnabled() != targetStatus.getEnabled()) {
      differences.add(
          "authentication is enabled only on the "
              + (sourceStatus.getEnabled() ? "source" : "target"));
    }
    if (differences.isEmpty() && sourceStatus.getAuthRevision() != targetStatus.getAuthRevision()) {
      differences.add(
          "a password may have changed: the auth revision is %s on the source and %s on the target"
              .formatted(sourceStatus.getAuthRevision(), targetStatus.getAuthRevision()));
    }
    return differences;
  }

  private static <T> void addDifferences(
      String kind, Map<String, T> onSource, Map<String, T> onTarget, List<String> differences) {
    Set<String> names = new TreeSet<>(onSource.keySet());
    names.addAll(onTarget.keySet());
    for (String name : names) {
      String subject = kind + " " + SafeText.message(name);
      if (!onTarget.containsKey(name)) {
        differences.add(subject + " exists only on the source");
      } else if (!onSource.containsKey(name)) {
        differences.add(subject + " exists only on the target");
      } else if (!onSource.get(name).equals(onTarget.get(name))) {
        differences.add(subject + " has different permissions");
      }
    }
  }

  /** Returns each user's roles. */
  private static Map<String, Set<String>> users(RemoteCluster cluster) {
    Map<String, Set<String>> users = new HashMap<>();
    for (String name :
        cluster.call(Rpc.USER_LIST, AuthUserListRequest.getDefaultInstance()).getUsersList()) {
      AuthUserGetRequest get = AuthUserGetRequest.newBuilder().setName(name).build();
      users.put(name, Set.copyOf(cluster.call(Rpc.USER_GET, get).getRolesList()));
    }
    return users;
  }

  /** Returns each role's permissions. */
  private static Map<String, Set<Permission>> roles(RemoteCluster cluster) {
    Map<String, Set<Permission>> roles = new HashMap<>();
    for (String name :
        cluster.call(Rpc.ROLE_LIST, AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
      AuthRoleGetRequest get = AuthRoleGetRequest.newBuilder().setRole(name).build();
      // The root role may do everything, but etcd versions differ in how they report that.
      roles.put(
          name,
          name.equals("root")
              ? Set.of()
              : Set.copyOf(cluster.call(Rpc.ROLE_GET, get).getPermList()));
    }
    return roles;
  }
}

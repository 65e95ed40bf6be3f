package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.User;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.sim.KeySpace;
import io.vertx.core.Future;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Enables authentication, and then checks that permission changes take effect on all members (M14).
 * In each round, a guest is granted access to a key and must be able to read it. The permission is
 * then revoked, and the guest's read must be rejected.
 *
 * <p>A change that gets no response may still be applied much later. Such a change therefore ends
 * the round, and each round uses a new key.
 */
final class PermissionClient {

  /** The credentials that all other clients use. */
  static final Credentials ROOT = credentials(AuthTable.ROOT);

  /** The name of both the guest and its role. */
  private static final String GUEST = "guest";

  private static final long MAX_PAUSE_NS = 500 * Settings.MS;

  private final World world;
  private final SplittableRandom random;
  private int rounds;
  private boolean stopped;

  PermissionClient(World world) {
    this.world = world;
    this.random = world.random.split();
  }

  /**
   * Returns credentials with the highest unsigned auth revision, so that no permission change makes
   * them stale.
   */
  private static Credentials credentials(String user) {
    return Credentials.of(new Caller(user, -1));
  }

  /** Starts the client in half of the runs. The others never enable authentication. */
  void start() {
    if (world.seed % 2 == 0) {
      scheduleNextRound();
    }
  }

  void stop() {
    stopped = true;
  }

  private void scheduleNextRound() {
    world.transport.loop.timer(
        random.nextLong(MAX_PAUSE_NS),
        () -> {
          if (stopped) {
            return;
          }
          AuthTable auth = world.reference.auth();
          if (auth.enabled()) {
            runRound(KeySpace.bytes("guest/" + rounds++));
          } else {
            sendChange(nextStep(auth), () -> {});
          }
          scheduleNextRound();
        });
  }

  /** Returns the next step in setting up root and the guest and enabling authentication. */
  private static AuthCommand.Builder nextStep(AuthTable auth) {
    AuthCommand.Builder step = AuthCommand.newBuilder();
    if (auth.role(GUEST) == null) {
      return step.setRoleAdd(AuthRoleAddRequest.newBuilder().setName(GUEST));
    }
    for (String name : List.of(AuthTable.ROOT, GUEST)) {
      User user = auth.user(name);
      if (user == null) {
        return step.setUserAdd(AuthUserAddRequest.newBuilder().setName(name));
      }
      if (user.getRolesCount() == 0) {
        return step.setUserGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name));
      }
    }
    return step.setEnable(AuthEnableRequest.getDefaultInstance());
  }

  private void runRound(ByteString key) {
    Permission read = Permission.newBuilder().setPermType(Permission.Type.READ).setKey(key).build();
    AuthCommand.Builder grant =
        AuthCommand.newBuilder()
            .setRoleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder().setName(GUEST).setPerm(read));
    AuthCommand.Builder revoke =
        AuthCommand.newBuilder()
            .setRoleRevokePermission(
                AuthRoleRevokePermissionRequest.newBuilder().setRole(GUEST).setKey(key));
    Runnable revokeAndCheck = () -> sendChange(revoke, () -> checkReadAccess(key, false, () -> {}));
    sendChange(grant, () -> checkReadAccess(key, true, revokeAndCheck));
  }

  /** Sends a change to a random member, and runs {@code next} if it is acknowledged. */
  private void sendChange(AuthCommand.Builder change, Runnable next) {
    world.transport.send(
        world.anyServer(),
        (incarnation, context) ->
            incarnation.proposer.submit(context, Command.newBuilder().setAuth(change)),
        response -> {
          if (response.ok() && !stopped) {
            next.run();
          }
        });
  }

  /**
   * Reads a key as the guest from a random member. If that member allows or denies the read, checks
   * its decision and runs {@code next}.
   */
  private void checkReadAccess(ByteString key, boolean allowed, Runnable next) {
    SimulatedMember recipient = world.anyServer();
    world.transport.send(
        recipient,
        (incarnation, context) -> mayRead(incarnation, context, key),
        response -> {
          if (response.ok()) {
            that(
                response.get() == allowed,
                () -> "M14 " + recipient + " uses an old permission for " + key.toStringUtf8());
            world.count("permission checked");
            next.run();
          }
        });
  }

  private static Future<Boolean> mayRead(
      Incarnation incarnation, CallContext call, ByteString key) {
    CallContext guest = new CallContext(call.loop(), call.deadlineNs(), credentials(GUEST), false);
    return incarnation
        .kv
        .range(guest, RangeRequest.newBuilder().setKey(key).build())
        .map(reply -> {
          reply.close();
          return true;
        })
        .recover(cause ->
            EtcdException.is(cause, EtcdError.PERMISSION_DENIED)
                ? Future.succeededFuture(false)
                : Future.failedFuture(cause));
  }
}

package io.mooring.cli.keys;

import static io.mooring.client.BlockingClient.await;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.client.Bytes;
import io.mooring.client.Lease;
import io.mooring.client.Leases;
import io.mooring.client.MooringException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring lease} commands, which take the same arguments as etcdctl's. */
@CommandLine.Command(
    name = "lease",
    description = {
      "Grant, renew and revoke leases. Keys attached to a lease expire with it.",
      "",
      "Exits with 3 if the lease does not exist."
    },
    subcommands = {
      LeaseCommand.Grant.class,
      LeaseCommand.Revoke.class,
      LeaseCommand.TimeToLive.class,
      LeaseCommand.ListLeases.class,
      LeaseCommand.KeepAlive.class
    })
public final class LeaseCommand {

  private static JsonObject toJson(Lease lease) {
    return JsonObject.of("id", lease.toString(), "ttl_seconds", lease.ttl().toSeconds());
  }

  /** A command that acts on one lease. */
  abstract static class Action extends ClientCommand {

    @Parameters(paramLabel = "ID", description = "Lease ID, in hexadecimal")
    private String text = "";

    /**
     * Runs the command. If the lease does not exist, returns false or throws a {@link
     * MooringException} with the reason {@code NOT_FOUND}.
     */
    abstract boolean run(RemoteCluster cluster, Invocation invocation, long id);

    @Override
    protected final int run(RemoteCluster cluster, Invocation invocation) {
      try {
        if (run(cluster, invocation, OptionValues.leaseId(text))) {
          return 0;
        }
      } catch (MooringException e) {
        if (e.reason() != MooringException.Reason.NOT_FOUND) {
          throw e;
        }
      }
      invocation
          .err()
          .println("mooring: lease " + text + " not found: it has expired or was never granted");
      return NOT_FOUND;
    }
  }

  @CommandLine.Command(name = "grant", description = "Create a lease, for use with put --lease.")
  static final class Grant extends ClientCommand {

    @Parameters(
        paramLabel = "TTL",
        description = "Time to live, in seconds or as a duration such as 5m")
    private String ttl = "";

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Lease lease = await(cluster.client().leases().grant(OptionValues.duration("TTL", ttl)));
      String text = "lease %s granted with TTL(%ss)".formatted(lease, lease.ttl().toSeconds());
      print(invocation, text, toJson(lease));
      return 0;
    }
  }

  @CommandLine.Command(name = "revoke", description = "Revoke a lease, and delete its keys.")
  static final class Revoke extends Action {

    @Override
    boolean run(RemoteCluster cluster, Invocation invocation, long id) {
      // The client treats revoking a nonexistent lease as a success, which would hide a mistyped
      // ID.
      if (await(cluster.client().leases().get(id)).isEmpty()) {
        return false;
      }
      await(cluster.client().leases().revoke(id));
      print(
          invocation,
          String.format(Locale.ROOT, "lease %x revoked", id),
          JsonObject.of("id", Long.toHexString(id)));
      return true;
    }
  }

  @CommandLine.Command(name = "timetolive", description = "Show a lease's remaining TTL.")
  static final class TimeToLive extends Action {

    @Option(names = "--keys", order = 1, description = "Also list the keys attached to the lease")
    private boolean withKeys;

    @Override
    boolean run(RemoteCluster cluster, Invocation invocation, long id) {
      Leases leases = cluster.client().leases();
      Optional<Lease> found = await(withKeys ? leases.getWithKeys(id) : leases.get(id));
      found.ifPresent(lease -> show(lease, invocation));
      return found.isPresent();
    }

    private void show(Lease lease, Invocation invocation) {
      long remaining = lease.remaining().toSeconds();
      StringBuilder text =
          new StringBuilder(
              "lease %s granted with TTL(%ss), remaining(%ss)"
                  .formatted(lease, lease.ttl().toSeconds(), remaining));
      JsonArray keys = new JsonArray();
      for (Bytes key : lease.keys()) {
        text.append('\n').append(SafeText.of(key.toArray()));
        keys.add(SafeText.put(new JsonObject(), "key", key));
      }
      JsonObject object = toJson(lease).put("remaining_seconds", remaining);
      print(invocation, text.toString(), withKeys ? object.put("keys", keys) : object);
    }
  }

  @CommandLine.Command(name = "list", description = "List the IDs of all leases.")
  static final class ListLeases extends ClientCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      for (long id : await(cluster.client().leases().list())) {
        print(invocation, Long.toHexString(id), JsonObject.of("id", Long.toHexString(id)));
      }
      return 0;
    }
  }

  @CommandLine.Command(
      name = "keep-alive",
      description = "Keep renewing a lease until interrupted, or until the lease no longer exists.")
  static final class KeepAlive extends Action {

    private static final int RENEWALS_PER_TTL = 3;
    private static final int RETRY_MS = 500;

    @Option(names = "--once", order = 1, description = "Renew the lease once and exit")
    private boolean once;

    @Override
    boolean run(RemoteCluster cluster, Invocation invocation, long id) {
      long pauseMs = renew(cluster, invocation, id);
      while (!once) {
        cluster.pause(pauseMs);
        try {
          pauseMs = renew(cluster, invocation, id);
        } catch (MooringException e) {
          if (e.reason() != MooringException.Reason.UNAVAILABLE) {
            throw e;
          }
          invocation.err().println("mooring: " + SafeText.of(String.valueOf(e.getMessage())));
          pauseMs = RETRY_MS;
        }
      }
      return true;
    }

    /** Renews the lease, and returns the delay in milliseconds until the next renewal. */
    private long renew(RemoteCluster cluster, Invocation invocation, long id) {
      Lease lease = await(cluster.client().leases().renew(id));
      String text = "lease %s renewed with TTL(%ss)".formatted(lease, lease.ttl().toSeconds());
      print(invocation, text, toJson(lease));
      return lease.ttl().toMillis() / RENEWALS_PER_TTL;
    }
  }
}

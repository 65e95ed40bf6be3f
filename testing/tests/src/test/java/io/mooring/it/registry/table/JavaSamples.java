package io.mooring.it.registry.table;

import static io.mooring.it.registry.table.HttpSamples.INSTANCES;
import static io.mooring.it.registry.table.Sample.Effect.lacks;
import static io.mooring.it.registry.table.Sample.Effect.shows;
import static io.mooring.it.registry.table.Sample.essential;
import static io.mooring.it.registry.table.Sample.read;
import static io.mooring.it.registry.table.Sample.write;

import io.mooring.client.Delete;
import io.mooring.client.Discovery;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.Lease;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.Session;
import io.mooring.client.Txn;
import io.mooring.it.registry.table.JavaCall.Body;
import io.mooring.it.registry.table.Sample.Effect;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The samples of the Java client. In each call, {@code c} is the client, {@code t} the trial, and
 * {@code n} the number of the caller.
 */
final class JavaSamples {

  /** Reads the keys of a trial, and the values of its instances. */
  static final JavaCall VALUES = call("values", (c, t, n) -> values(c, t));

  static final JavaCall DELETE = call("MooringClient.delete", (c, t, n) -> c.delete(key(t)));

  private static final Duration HOUR = Duration.ofHours(1);
  private static final Effect WRITTEN = shows(VALUES, "=new");

  private JavaSamples() {}

  static List<Sample> all() {
    return Stream.of(registry(), keys(), leases(), locks()).flatMap(List::stream).toList();
  }

  private static JavaCall call(String method, Body body) {
    return new JavaCall(method, body);
  }

  private static String key(Trial trial) {
    return "/data/" + trial.name + "/k";
  }

  private static String lock(Trial trial) {
    return "/data/" + trial.name + "/lock";
  }

  private static CompletableFuture<List<String>> values(MooringClient client, Trial trial) {
    List<Get> reads =
        Stream.of("/data/", "/services/", "/mooring/registry/standby/")
            .map(directory -> Get.prefix(directory + trial.name + "/"))
            .toList();
    return client
        .execute(Txn.of(reads.toArray(Get[]::new)))
        .thenApply(found ->
            reads.stream()
                .flatMap(read -> found.result(read).keyValues().stream())
                .map(one -> one.key() + "=" + one.value())
                .toList());
  }

  private static ServiceInstance.Builder instance(Trial trial, int number) {
    return ServiceInstance.builder(trial.name, "tcp://10.0.0.7:80").id("a" + number);
  }

  private static List<Sample> registry() {
    JavaCall register =
        call("Registry.register", (c, t, n) -> c.registry().register(instance(t, n).build()));
    JavaCall down = setStatus(Status.DOWN);
    JavaCall discover =
        call(
            "Discovery.ready",
            (c, t, n) -> {
              Discovery discovery = c.registry().discover(t.name);
              t.keep(discovery);
              return discovery.ready();
            });
    Effect gone = lacks(INSTANCES, "'key':");
    return List.of(
        write(register).then(shows(INSTANCES, "'UP'")),
        read(call("Registry.services", (c, t, n) -> c.registry().services())).after(register),
        read(call("Registry.instances", (c, t, n) -> c.registry().instances(t.name)))
            .after(register),
        write(
                call(
                    "Registration.update",
                    (c, t, n) ->
                        t.kept(Registration.class).update(instance(t, 0).zone("z" + n).build())))
            .after(register)
            .then(shows(INSTANCES, "'zone':'z")),
        essential(down).after(register).then(shows(INSTANCES, "'DOWN'")),
        essential(setStatus(Status.UP)).after(register, down).then(shows(INSTANCES, "'UP'")),
        essential(
                call(
                    "Registration.deregister",
                    (c, t, n) -> t.kept(Registration.class).deregister()))
            .after(register)
            .then(gone),
        essential(
                call(
                    "Registration.closeAsync",
                    (c, t, n) -> t.kept(Registration.class).closeAsync()))
            .after(register)
            .then(gone),
        read(discover).after(register),
        essential(call("Discovery.closeAsync", (c, t, n) -> t.kept(Discovery.class).closeAsync()))
            .after(discover));
  }

  private static JavaCall setStatus(Status status) {
    return call(
        "Registration.setStatus", (c, t, n) -> t.kept(Registration.class).setStatus(status));
  }

  private static List<Sample> keys() {
    JavaCall put = call("MooringClient.put", (c, t, n) -> c.put(key(t), n == 0 ? "old" : "new"));
    JavaCall ownClient =
        call(
            "a client with an instance",
            (c, t, n) -> {
              MooringClient own = Site.clientOf(t.site.target).build();
              t.keep(own);
              return own.registry().register(instance(t, n).build());
            });
    return List.of(
        read(call("MooringClient.get", (c, t, n) -> c.get(key(t)))).after(put),
        read(call("MooringClient.history", (c, t, n) -> c.history(key(t), 1))).after(put),
        write(put).after(put).then(WRITTEN),
        essential(DELETE).after(put).then(lacks(VALUES, "=old")),
        essential(call("MooringClient.execute", (c, t, n) -> c.execute(Txn.of(Delete.key(key(t))))))
            .after(put)
            .then(lacks(VALUES, "=old")),
        write(call("MooringClient.executeOnce", (c, t, n) -> c.executeOnce(Put.of(key(t), "new"))))
            .then(WRITTEN),
        essential(
                call(
                    "MooringClient.closeAsync",
                    (c, t, n) -> t.kept(MooringClient.class).closeAsync()))
            .after(ownClient)
            .then(lacks(INSTANCES, "'key':")));
  }

  private static List<Sample> leases() {
    JavaCall grant = call("Leases.grant", (c, t, n) -> c.leases().grant(HOUR));
    JavaCall attach =
        call("put", (c, t, n) -> c.execute(Put.of(key(t), "old").withLease(leaseOf(t))));
    JavaCall open = call("MooringClient.openSession", (c, t, n) -> c.openSession(HOUR));
    return List.of(
        write(grant),
        essential(call("Leases.renew", (c, t, n) -> c.leases().renew(leaseOf(t)))).after(grant),
        essential(call("Leases.revoke", (c, t, n) -> c.leases().revoke(leaseOf(t))))
            .after(grant, attach)
            .onlyOnce()
            .then(lacks(VALUES, "=old")),
        read(call("Leases.get", (c, t, n) -> c.leases().get(leaseOf(t)))).after(grant),
        read(call("Leases.getWithKeys", (c, t, n) -> c.leases().getWithKeys(leaseOf(t))))
            .after(grant, attach),
        read(call("Leases.list", (c, t, n) -> c.leases().list())),
        write(call("MooringClient.session", (c, t, n) -> c.session())),
        write(open),
        essential(call("Session.closeAsync", (c, t, n) -> t.kept(Session.class).closeAsync()))
            .after(open));
  }

  private static long leaseOf(Trial trial) {
    return trial.kept(Lease.class).id();
  }

  /** A caller that gets a lock releases it at once, for the next of those that contend. */
  private static List<Sample> locks() {
    JavaCall hold = call("a lock", (c, t, n) -> c.lock(lock(t)).acquire());
    JavaCall lead = call("a leader", (c, t, n) -> c.election(lock(t)).campaign("old"));
    return List.of(
        write(call("DistributedLock.acquire", (c, t, n) -> released(c.lock(lock(t)).acquire()))),
        write(
            call(
                "DistributedLock.tryAcquire",
                (c, t, n) ->
                    released(c.lock(lock(t)).tryAcquire(HOUR).thenApply(it -> it.orElseThrow())))),
        write(call("Hold.execute", (c, t, n) -> t.kept(Hold.class).execute(Put.of(key(t), "new"))))
            .after(hold)
            .then(WRITTEN),
        essential(call("Hold.closeAsync", (c, t, n) -> t.kept(Hold.class).closeAsync()))
            .after(hold)
            .then(lacks(VALUES, "/lock")),
        write(call("Election.campaign", (c, t, n) -> released(c.election(lock(t)).campaign("a")))),
        write(
                call(
                    "Election.proclaim",
                    (c, t, n) -> c.election(lock(t)).proclaim(t.kept(Hold.class), "new")))
            .after(lead)
            .then(WRITTEN),
        read(call("Election.leader", (c, t, n) -> c.election(lock(t)).leader())).after(lead));
  }

  private static CompletableFuture<Void> released(CompletableFuture<Hold> hold) {
    return hold.thenCompose(Hold::closeAsync);
  }
}

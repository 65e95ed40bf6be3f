package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Serves Eureka's clients, and is a peer of Eureka's servers. */
public final class EurekaDialect implements Dialect {

  /** Changes that follow each other faster go to a peer in one batch. */
  private static final long GATHER_NS = TimeUnit.MILLISECONDS.toNanos(10);

  @Override
  public String name() {
    return EurekaFlags.NAME;
  }

  @Override
  public void undrain(Draft own) {
    InstanceDetails details = InstanceDetails.of(own);
    if (details.override() == InstanceStatus.OUT_OF_SERVICE) {
      details.withOverride(InstanceStatus.NO_OVERRIDE).storeIn(own);
    }
  }

  @Override
  public ApiFactory open(Settings settings) {
    Namespace namespace = settings.namespace();
    List<PeerClient.Address> peers =
        Stream.of(settings.option(EurekaFlags.PEERS).split(","))
            .filter(url -> !url.isEmpty())
            .map(PeerClient.Address::parse)
            .toList();
    ReadRoutes.Shared lists =
        new ReadRoutes.Shared(
            new Applications(namespace, settings.budget()),
            new Deltas(namespace, settings.budget()),
            new DeltaCoverage(),
            /* hasPeers= */ !peers.isEmpty());
    return (registry, loop) -> {
      if (loop.isFirst()) {
        lists.coverage().completeSinceMs(registry.view().history(), registry.unixMs());
        peers.forEach(address -> replicate(registry, loop, namespace, address));
      }
      Instances instances = new Instances(registry, namespace);
      return new EurekaApi(
          new ReadRoutes(registry, loop, lists),
          new WriteRoutes(instances, new PeerBatch(instances, loop)),
          new HealthRoutes(registry));
    };
  }

  private static void replicate(
      RegistryAccess registry, DialectLoop loop, Namespace namespace, PeerClient.Address address) {
    CatalogueCursor cursor = loop.cursor();
    Peer peer = new Peer(namespace, cursor, new PeerClient(loop, address), registry::unixMs);
    loop.onChange(cursor, GATHER_NS, peer::catalogueChanged);
    loop.whileLeading(Peer.TICK_NS, peer);
  }
}

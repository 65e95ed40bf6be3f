package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Entry point of the Eureka API, which serves Eureka clients and acts as a replication peer for
 * Eureka servers.
 */
public final class EurekaDialect implements Dialect {

  /** Changes within this interval are replicated to a peer in one batch. */
  private static final long COALESCE_NS = TimeUnit.MILLISECONDS.toNanos(10);

  @Override
  public String name() {
    return EurekaFlags.NAME;
  }

  @Override
  public void undrain(InstanceDraft instance) {
    InstanceDetails details = InstanceDetails.of(instance);
    if (details.override() == InstanceStatus.OUT_OF_SERVICE) {
      details.withoutOverride(InstanceStatus.UNKNOWN, Sender.CLIENT).writeTo(instance);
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
    InitialSync initialSync =
        new InitialSync(
            namespace, peers.isEmpty() ? InitialSync.State.DONE : InitialSync.State.UNDER_WAY);
    Vips vips = new Vips(namespace, settings.memory());
    ReadRoutes.Shared sharedReadState =
        new ReadRoutes.Shared(
            new Applications(namespace, vips, settings.memory()),
            new Deltas(namespace, vips, settings.memory()),
            new DeltaCoverage(),
            initialSync);
    return (registry, loop) -> {
      InstanceOperations instances = new InstanceOperations(registry, loop, namespace, vips);
      PeerRejectionLog rejections = new PeerRejectionLog(loop);
      if (loop.isFirst()) {
        sharedReadState.coverage().completeSinceMs(registry.view().history(), registry.unixMs());
      }
      if (loop.isFirst() && !peers.isEmpty()) {
        peers.forEach(address -> startReplicator(registry, loop, namespace, vips, address));
        // The syncer gets its own HTTP clients, so that replication batches never wait for a
        // connection during a sync.
        List<PeerClient> servers =
            peers.stream().map(address -> new PeerClient(loop, address)).toList();
        new PeerSyncer(registry, loop, servers, instances, rejections, initialSync).open();
      }
      return new EurekaApi(
          new ReadRoutes(registry, loop, sharedReadState),
          new WriteRoutes(instances, new PeerBatch(instances, rejections)),
          new HealthRoutes(registry, initialSync));
    };
  }

  private static void startReplicator(
      RegistryAccess registry,
      DialectLoop loop,
      Namespace namespace,
      Vips vips,
      PeerClient.Address address) {
    CatalogueCursor cursor = loop.cursor();
    PeerReplicator replicator =
        new PeerReplicator(
            namespace,
            cursor,
            new PeerClient(loop, address),
            registry::unixMs,
            named ->
                vips.restrict(
                    InstanceDocuments.of(named),
                    named.service(),
                    registry.registrants(),
                    registry.view()));
    loop.onChange(cursor, COALESCE_NS, replicator::onCatalogueChanged);
    loop.scheduleLeaderTask(PeerReplicator.TICK_NS, replicator);
  }
}

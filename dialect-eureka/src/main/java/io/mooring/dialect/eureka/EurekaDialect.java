package io.mooring.dialect.eureka;

import io.mooring.catalogue.Namespace;
import io.mooring.config.DialectSettings;
import io.mooring.dialect.Dialect;
import java.util.List;
import java.util.stream.Stream;

/** Serves Eureka's clients, and is a peer of Eureka's servers. */
public final class EurekaDialect implements Dialect {

  @Override
  public String name() {
    return EurekaFlags.NAME;
  }

  @Override
  public Server open(DialectSettings settings) {
    Applications applications = new Applications(Namespace.of(settings.namespace()));
    Deltas deltas = new Deltas(Namespace.of(settings.namespace()), applications);
    List<Peer.Address> peers =
        Stream.of(settings.option(EurekaFlags.PEERS).split(","))
            .filter(url -> !url.isEmpty())
            .map(Peer.Address::parse)
            .toList();
    return (registry, first) -> {
      deltas.observe(registry.view().history(), registry.unixMs());
      return new EurekaRoutes(
          registry,
          applications,
          deltas,
          new Instances(registry, Namespace.of(settings.namespace())),
          first
              ? peers.stream()
                  .map(url -> Peer.start(registry, Namespace.of(settings.namespace()), url))
                  .toList()
              : List.of());
    };
  }
}

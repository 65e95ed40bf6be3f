package io.mooring.it.registry.model;

import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.it.registry.model.Listing.Entry;
import io.mooring.it.registry.model.Listing.Status;
import java.util.List;

/** Follows all services with the Java client. */
final class WatchFollower implements Follower {

  private final List<Discovery> services;

  WatchFollower(MooringClient client) {
    services = Instance.SERVICES.stream().map(client.registry()::discover).toList();
  }

  @Override
  public void check(Listing truth) {
    List<Entry> copy =
        services.stream()
            .flatMap(service -> service.instances().stream())
            .map(found -> new Entry(found.name(), found.port(), Status.UP, found.weight()))
            .toList();
    Follower.compare(
        "the Java client", Listing.of(copy).withRelativeWeights(), Door.JAVA.view(truth));
  }

  @Override
  public void move() {
    // The client chooses its member itself.
  }

  @Override
  public void close() {
    services.forEach(Discovery::close);
  }
}

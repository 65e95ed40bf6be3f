package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Http.Reply;
import io.mooring.testkit.ClusterMember;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Follows one service by Consul's blocking queries, with the rules of Consul's own watches. */
final class QueryFollower implements Follower {

  private final Faults faults;
  private final String service;
  private ClusterMember member;
  private CompletableFuture<Reply> query;
  private Listing copy = new Listing(List.of());
  private long index;

  QueryFollower(Faults faults, String service, ClusterMember member) {
    this.faults = faults;
    this.service = service;
    this.member = member;
    ask();
  }

  private void ask() {
    query = Http.consul(member).block("health/service/" + service + "?index=" + index);
  }

  @Override
  public void check(Listing truth) {
    if (query.isDone()) {
      take(query.join());
    }
    if (faults.isConnected(member)) {
      Follower.compare(
          "a blocking query at " + member + " with the index " + index,
          copy,
          Door.CONSUL.view(truth).only(service));
    }
  }

  private void take(Reply reply) {
    if (!reply.isSuccess()) {
      move();
      return;
    }
    if (reply.index() != index) {
      copy = Listing.of(Door.ofConsul(reply)).withRelativeWeights();
    }
    index = reply.index() < index ? 0 : reply.index();
    ask();
  }

  @Override
  public void move() {
    close();
    member = faults.after(member, Door.CONSUL);
    ask();
  }

  @Override
  public void close() {
    query.cancel(true);
  }
}

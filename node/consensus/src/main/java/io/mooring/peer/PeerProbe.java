package io.mooring.peer;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.tls.Tls;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the members behind some peer URLs for a description of their cluster. A new member needs it
 * to join, before it knows any cluster itself.
 */
public final class PeerProbe {

  private static final Logger LOG = LoggerFactory.getLogger(PeerProbe.class);

  private PeerProbe() {}

  /**
   * Sends a request to every URL at the same time. Any thread.
   *
   * @param loop any event loop
   * @param tls for URLs with https
   * @param timeoutNs time that each URL has to answer
   * @return the descriptions that arrived in time, unchecked and perhaps none; never fails
   */
  public static Future<List<ClusterDescription>> ask(
      VertxLoop loop, Tls tls, List<URI> urls, long timeoutNs) {
    Promise<List<ClusterDescription>> all = loop.promise();
    loop.execute(
        () -> {
          NewcomerNetwork network = new NewcomerNetwork(loop, tls, timeoutNs);
          List<Future<ClusterDescription>> asked = new ArrayList<>();
          for (URI url : urls) {
            asked.add(askOne(network, url, timeoutNs));
          }
          Future.join(asked)
              .onComplete(
                  done -> {
                    network.close();
                    all.complete(
                        asked.stream().filter(Future::succeeded).map(Future::result).toList());
                  });
        });
    return all.future();
  }

  private static Future<ClusterDescription> askOne(
      NewcomerNetwork network, URI url, long timeoutNs) {
    return network
        .describe(url.toString(), DescribeCluster.getDefaultInstance(), timeoutNs)
        .onFailure(
            cause ->
                LOG.info("{} did not describe its cluster: {}", url, ConnectFailure.reason(cause)));
  }
}

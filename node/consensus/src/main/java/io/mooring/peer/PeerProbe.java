package io.mooring.peer;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.dial.HostResolver;
import io.mooring.net.tls.Tls;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.grpc.client.GrpcClientResponse;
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

  /** Far above the description of the largest cluster. */
  private static final int MAX_ANSWER_BYTES = 1 << 20;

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
          PeerClient client =
              new PeerClient(
                  loop.context().owner(),
                  tls,
                  HostResolver.SYSTEM,
                  new PeerWarnings(loop),
                  MAX_ANSWER_BYTES,
                  timeoutNs);
          List<Future<ClusterDescription>> asked = new ArrayList<>();
          for (URI url : urls) {
            asked.add(askOne(loop, client, url, timeoutNs));
          }
          Future.join(asked)
              .onComplete(
                  done -> {
                    client.close();
                    all.complete(
                        asked.stream().filter(Future::succeeded).map(Future::result).toList());
                  });
        });
    return all.future();
  }

  private static Future<ClusterDescription> askOne(
      VertxLoop loop, PeerClient client, URI url, long timeoutNs) {
    Promise<ClusterDescription> answer = loop.promise();
    loop.timer(
        timeoutNs,
        () -> answer.tryFail(new PeerGrpc.PeerUnavailableException("no answer in time")));
    client
        .request(url, PeerGrpc.describeClient())
        .compose(request -> request.send(DescribeCluster.getDefaultInstance()))
        .compose(GrpcClientResponse::last)
        .onSuccess(answer::tryComplete)
        .onFailure(answer::tryFail);
    return answer
        .future()
        .onFailure(
            cause ->
                LOG.info("{} did not describe its cluster: {}", url, ConnectFailure.reason(cause)));
  }
}

package io.mooring.net.http;

import io.mooring.base.MemberInfo;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;

/**
 * etcd's {@code /version} endpoint, served on client and peer URLs. The fields {@code mooring} and
 * {@code engine} are additions; etcd's clients ignore unknown fields. May be used from any event
 * loop.
 */
public final class VersionPage implements Handler<HttpServerRequest> {

  public static final String PATH = "/version";

  private final String body;

  public VersionPage(MemberInfo member) {
    this.body =
        new JsonObject()
            .put("etcdserver", member.etcdVersion())
            .put("etcdcluster", member.clusterVersion())
            .put("storage", member.clusterVersion())
            .put("mooring", member.ownVersion())
            .put("engine", member.engine())
            .encode();
  }

  String body() {
    return body;
  }

  @Override
  public void handle(HttpServerRequest request) {
    request.response().putHeader("Content-Type", StatusPages.JSON).end(body);
  }
}

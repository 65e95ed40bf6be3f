package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.client.HttpResponse;
import io.vertx.ext.web.client.WebClient;
import java.net.URI;
import java.util.Base64;

/** Keeps sessions for half an hour, through Mooring's JSON gateway. */
public final class Sessions {

  private final WebClient client;
  private final URI url;

  public Sessions(Vertx vertx, URI url) {
    this.client = WebClient.create(vertx);
    this.url = url;
  }

  public Future<Void> open(String id) {
    return call("/v3/lease/grant", JsonObject.of("TTL", 1800))
        .map(lease -> JsonObject.of("key", encode(id), "lease", lease.getString("ID")))
        .compose(put -> call("/v3/kv/put", put))
        .mapEmpty();
  }

  public Future<Boolean> isOpen(String id) {
    return call("/v3/kv/range", JsonObject.of("key", encode(id)))
        .map(range -> range.containsKey("kvs"));
  }

  private Future<JsonObject> call(String path, JsonObject request) {
    return client.postAbs(url + path).sendJsonObject(request).map(HttpResponse::bodyAsJsonObject);
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }
}

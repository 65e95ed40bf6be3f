package io.mooring.it.day;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.client.Session;
import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/** A member's APIs: how each is enabled, and how it registers and lists instances. */
enum Api {

  /** The etcd API through the Java client, which renews its session in the background. */
  GRPC {
    @Override
    Instance register(Day day, int member, String service, int port, Duration ttl) {
      MooringClient client = day.connect(List.of(day.url(member)), ttl);
      client.blocking().register(ServiceInstance.builder(service, endpoint(port)).build());
      Session session = client.blocking().session();
      return new Instance(
          port, () -> assertThat(session.state()).isEqualTo(Session.State.ACTIVE), client::close);
    }

    @Override
    Stream<Integer> list(Day day, int member, String service) {
      return day.store(member).instances(service).stream().map(ServiceInstance::port);
    }
  },

  /** The etcd API as JSON. */
  GATEWAY {
    @Override
    List<String> flags(Day day, int member) {
      return List.of("--enable-grpc-gateway=" + day.serves(this));
    }

    @Override
    Instance register(Day day, int member, String service, int port, Duration ttl) {
      JsonClient http = day.http(day.url(member));
      String id = http.rpc("lease/grant", JsonObject.of("TTL", ttl.toSeconds())).getString("ID");
      JsonObject lease = JsonObject.of("ID", id);
      http.put(key(service, port), value(service, port), Long.parseLong(id));
      return new Instance(
          port,
          () -> assertThat(http.rpc("lease/keepalive", lease).encode()).contains("\"TTL\""),
          () -> http.rpc("lease/revoke", lease));
    }

    @Override
    Stream<Integer> list(Day day, int member, String service) {
      JsonObject range =
          JsonClient.key("/services/" + service + "/")
              .put("range_end", JsonClient.base64("/services/" + service + "0"));
      return objects(day.http(day.url(member)).rpc("kv/range", range).getJsonArray("kvs"))
          .map(kv -> portOf(new JsonObject(JsonClient.text(kv.getString("value")))));
    }
  },

  CONSOLE {
    @Override
    List<String> flags(Day day, int member) {
      return List.of("--console=" + day.serves(this));
    }
  },

  /** The catalog's JSON API. */
  CATALOG {
    @Override
    List<String> flags(Day day, int member) {
      return List.of("--catalogue=" + day.serves(this));
    }

    @Override
    Instance register(Day day, int member, String service, int port, Duration ttl) {
      JsonClient http = day.http(day.url(member) + "/catalogue/v1/");
      JsonObject name = JsonObject.of("service", service, "id", "i" + port);
      JsonObject instance =
          name.copy()
              .put("endpoints", JsonArray.of(endpoint(port)))
              .put("checks", JsonArray.of(JsonObject.of("ttl", ttl.toSeconds() + "s")));
      send(http, "POST register", instance.encode());
      return new Instance(
          port,
          () -> send(http, "POST renew", name.encode()),
          () -> send(http, "POST deregister", name.encode()));
    }

    @Override
    Stream<Integer> list(Day day, int member, String service) {
      String request = "GET /catalogue/v1/instances?status=UP&service=" + service;
      JsonObject page = new JsonObject(send(day.http(day.url(member)), request, ""));
      return objects(page.getJsonArray("instances")).map(Api::portOf);
    }
  },

  EUREKA {
    @Override
    List<String> flags(Day day, int member) {
      return listen(day, "--listen-eureka=" + day.urlOfPort(day.listenPort(this, member)));
    }

    @Override
    Instance register(Day day, int member, String service, int port, Duration ttl) {
      JsonClient http = day.http(ownUrl(day, member) + "/eureka/apps/" + service);
      JsonObject instance =
          JsonObject.of("app", service, "instanceId", "i" + port, "hostName", HOST, "ipAddr", HOST)
              .put("vipAddress", service.replace("-canary", ""))
              .put("status", "UP")
              .put("port", JsonObject.of("$", port, "@enabled", "true"))
              .put("dataCenterInfo", JsonObject.of("name", "MyOwn"))
              .put(
                  "leaseInfo",
                  JsonObject.of("renewalIntervalInSecs", 1, "durationInSecs", ttl.toSeconds()));
      send(http, "POST ", JsonObject.of("instance", instance).encode());
      return new Instance(
          port, () -> send(http, "PUT /i" + port, ""), () -> send(http, "DELETE /i" + port, ""));
    }

    @Override
    Stream<Integer> list(Day day, int member, String service) {
      JsonObject all = new JsonObject(send(day.http(ownUrl(day, member)), "GET /eureka/apps", ""));
      return objects(all.getJsonObject("applications").getJsonArray("application"))
          .filter(application -> application.getString("name").equalsIgnoreCase(service))
          .flatMap(application -> objects(application.getJsonArray("instance")))
          .filter(instance -> instance.getString("status").equals("UP"))
          .map(instance -> instance.getJsonObject("port").getInteger("$"));
    }
  },

  CONSUL {
    @Override
    List<String> flags(Day day, int member) {
      return listen(day, "--listen-consul=" + day.urlOfPort(day.listenPort(this, member)));
    }

    @Override
    Instance register(Day day, int member, String service, int port, Duration ttl) {
      JsonClient http = day.http(ownUrl(day, member) + "/v1/agent/");
      JsonObject instance =
          JsonObject.of("Name", service, "ID", "i" + port, "Address", HOST, "Port", port)
              .put("Check", JsonObject.of("TTL", ttl.toSeconds() + "s", "Status", "passing"));
      send(http, "PUT service/register", instance.encode());
      return new Instance(
          port,
          () -> send(http, "PUT check/pass/service:i" + port, ""),
          () -> send(http, "PUT service/deregister/i" + port, ""));
    }

    @Override
    Stream<Integer> list(Day day, int member, String service) {
      String request = "GET /v1/health/service/" + service + "?passing";
      return objects(new JsonArray(send(day.http(ownUrl(day, member)), request, "")))
          .map(entry -> entry.getJsonObject("Service").getInteger("Port"));
    }
  },

  DNS {
    @Override
    List<String> flags(Day day, int member) {
      return listen(day, "--listen-dns=" + HOST + ":" + day.listenPort(this, member));
    }

    @Override
    Stream<Integer> list(Day day, int member, String service) {
      SimpleResolver resolver =
          new SimpleResolver(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), day.port(this, member)));
      resolver.setTimeout(Day.STEP_LIMIT);
      Name name = Name.fromConstantString(service + ".service.mooring.");
      try {
        return resolver
            .send(Message.newQuery(org.xbill.DNS.Record.newRecord(name, Type.SRV, DClass.IN)))
            .getSection(Section.ANSWER)
            .stream()
            .map(record -> ((SRVRecord) record).getPort());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  };

  static final Set<Api> REGISTERING =
      Collections.unmodifiableSet(EnumSet.complementOf(EnumSet.of(CONSOLE, DNS)));
  static final Set<Api> LISTING =
      Collections.unmodifiableSet(EnumSet.complementOf(EnumSet.of(CONSOLE)));

  private static final String HOST = "127.0.0.1";

  /** A registered instance, which its port identifies in every API. */
  record Instance(int port, Runnable renew, Runnable deregister) {}

  /** Returns the flags that enable or disable this API on a member. */
  List<String> flags(Day day, int member) {
    return List.of();
  }

  /** Registers an instance through a member, which also receives its renewals. */
  Instance register(Day day, int member, String service, int port, Duration ttl) {
    throw new UnsupportedOperationException(name());
  }

  /** Returns the ports of a service's instances that are up. */
  Stream<Integer> list(Day day, int member, String service) {
    throw new UnsupportedOperationException(name());
  }

  List<String> listen(Day day, String flag) {
    return day.serves(this) ? List.of(flag.replace("http://", "")) : List.of();
  }

  String ownUrl(Day day, int member) {
    return day.urlOfPort(day.port(this, member));
  }

  /** Returns the key under which an etcd client stores an instance. */
  static String key(String service, int port) {
    return "/services/" + service + "/i" + port;
  }

  static String value(String service, int port) {
    return JsonObject.of("id", "i" + port, "name", service)
        .put("endpoints", JsonArray.of(endpoint(port)))
        .encode();
  }

  /** Returns the port of an instance in the format of the store or the catalog. */
  static int portOf(JsonObject instance) {
    return URI.create(instance.getJsonArray("endpoints").getString(0)).getPort();
  }

  static Stream<JsonObject> objects(JsonArray array) {
    return Stream.ofNullable(array).flatMap(JsonArray::stream).map(JsonObject.class::cast);
  }

  /** Sends a request that must succeed, and returns the response body. */
  static String send(JsonClient http, String line, String body) {
    HttpResponse<String> response = http.send(line, body);
    assertThat(response.statusCode())
        .as("%s at %s: %s", line, http.url(), response.body())
        .isBetween(200, 204);
    return response.body();
  }

  private static String endpoint(int port) {
    return "http://" + HOST + ":" + port;
  }
}

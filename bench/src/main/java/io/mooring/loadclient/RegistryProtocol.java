package io.mooring.loadclient;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds the requests that Eureka and Consul clients send. Each service has {@link
 * #INSTANCES_PER_SERVICE} instances.
 */
public enum RegistryProtocol {
  EUREKA {
    @Override
    public HttpCall register(int port, int number, int ttlSeconds) {
      String host = hostOf(number);
      JsonObject instance =
          JsonObject.of("instanceId", "i" + number, "app", serviceOf(number))
              .put("hostName", host)
              .put("ipAddr", host)
              .put("port", JsonObject.of("$", 8080, "@enabled", "true"))
              .put("dataCenterInfo", JsonObject.of("@class", DATA_CENTER, "name", "MyOwn"))
              .put("leaseInfo", JsonObject.of("durationInSecs", ttlSeconds))
              .put("metadata", JsonObject.of("management.port", "8080", "zone", "eu-1"))
              .put("homePageUrl", "http://" + host + ":8080/")
              .put("statusPageUrl", "http://" + host + ":8080/actuator/info")
              .put("healthCheckUrl", "http://" + host + ":8080/actuator/health")
              .put("vipAddress", serviceOf(number))
              .put("status", "UP")
              .put("lastDirtyTimestamp", 1);
      String path = "/eureka/apps/" + serviceOf(number);
      return new HttpCall(
          HttpMethod.POST, port, path, JsonObject.of("instance", instance).encode());
    }

    @Override
    public HttpCall deregister(int port, int number) {
      String path = "/eureka/apps/" + serviceOf(number) + "/i" + number;
      return new HttpCall(HttpMethod.DELETE, port, path, "");
    }

    @Override
    public HttpCall heartbeat(int port, int number) {
      return new HttpCall(
          HttpMethod.PUT,
          port,
          "/eureka/apps/%s/i%s?status=UP&lastDirtyTimestamp=1".formatted(serviceOf(number), number),
          "");
    }

    @Override
    public HttpCall list(int port, int number) {
      return new HttpCall(HttpMethod.GET, port, "/eureka/apps/", "");
    }

    @Override
    public int countHealthy(Buffer list) {
      String head = list.getString(0, Math.min(200, list.length()));
      Matcher up = Pattern.compile("\"UP_([0-9]+)_\"").matcher(head);
      return up.find() ? Integer.parseInt(up.group(1)) : 0;
    }
  },

  CONSUL {
    @Override
    public HttpCall register(int port, int number, int ttlSeconds) {
      JsonObject service =
          JsonObject.of("ID", "i" + number, "Name", serviceOf(number), "Address", hostOf(number))
              .put("Port", 8080)
              .put("Meta", JsonObject.of("secure", "false", "zone", "eu-1"))
              .put("Check", JsonObject.of("TTL", ttlSeconds + "s", "Status", "passing"));
      return new HttpCall(HttpMethod.PUT, port, "/v1/agent/service/register", service.encode());
    }

    @Override
    public HttpCall deregister(int port, int number) {
      return new HttpCall(HttpMethod.PUT, port, "/v1/agent/service/deregister/i" + number, "");
    }

    @Override
    public HttpCall heartbeat(int port, int number) {
      return new HttpCall(HttpMethod.PUT, port, "/v1/agent/check/pass/service:i" + number, "");
    }

    @Override
    public HttpCall list(int port, int number) {
      return new HttpCall(
          HttpMethod.GET, port, "/v1/health/service/" + serviceOf(number) + "?passing", "");
    }

    @Override
    public int countHealthy(Buffer list) {
      return list.toJsonArray().size();
    }
  };

  public static final int INSTANCES_PER_SERVICE = 25;

  private static final String DATA_CENTER =
      "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo";

  static String serviceOf(int number) {
    return "service-" + number / INSTANCES_PER_SERVICE;
  }

  /** Returns an instance's address, which is stored and listed but never contacted. */
  static String hostOf(int number) {
    return "10.%s.%s.%s".formatted(number >> 16 & 255, number >> 8 & 255, number & 255);
  }

  /** Returns the name used for the workload and in the {@code --listen-} flag. */
  public String lowerCaseName() {
    return name().toLowerCase(Locale.ROOT);
  }

  public abstract HttpCall register(int port, int number, int ttlSeconds);

  public abstract HttpCall deregister(int port, int number);

  public abstract HttpCall heartbeat(int port, int number);

  /** Returns the request that a client sends to discover an instance. */
  public abstract HttpCall list(int port, int number);

  /** Returns the number of healthy instances in the response to {@link #list}. */
  public abstract int countHealthy(Buffer list);
}

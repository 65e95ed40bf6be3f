package io.mooring.client.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.loadbalancer.core.WeightedServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;

/** Spring's weighted balancer shares the traffic of Eureka's readers as the catalogue says. */
@Tag("gate")
class EurekaWeightsIT {

  private static final String OF_EUREKA =
      """
      {"instance":{"app":"PAY","instanceId":"eureka","hostName":"host","ipAddr":"10.0.0.7",
       "port":{"$":80,"@enabled":"true"},"dataCenterInfo":{"name":"MyOwn"},
       "leaseInfo":{"durationInSecs":9000}}}
      """;
  private static final String OF_API =
      "{\"service\":\"pay\",\"id\":\"api\",\"endpoints\":[\"http://10.0.0.8:80\"]}";
  private static final String OF_CONSUL =
      "{\"Name\":\"pay\",\"ID\":\"consul\",\"Port\":80,\"Weights\":{\"Passing\":10}}";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void instancesOfAllProtocolsGetTheirShares() throws Exception {
    try (MooringCluster cluster = MooringCluster.builder().eureka().consul().start()) {
      ClusterMember member = cluster.member(0);
      send("POST", member.eurekaUrl().resolve("/eureka/apps/PAY"), OF_EUREKA);
      send("POST", member.clientUrl().resolve("/catalogue/v1/register"), OF_API);
      assertThat(callsInOneRound(member)).isEqualTo(Map.of("eureka", 1L, "api", 1L));

      send("PUT", member.consulUrl().resolve("/v1/agent/service/register"), OF_CONSUL);
      assertThat(callsInOneRound(member))
          .isEqualTo(Map.of("eureka", 10L, "api", 10L, "consul@127.0.0.1", 1L));
    }
  }

  /** The balancer takes turns in a list that has each instance as often as its weight says. */
  private Map<String, Long> callsInOneRound(ClusterMember member) throws Exception {
    String reply = send("GET", member.eurekaUrl().resolve("/eureka/apps/PAY"), "");
    Map<?, ?> application =
        (Map<?, ?>) JsonParserFactory.getJsonParser().parseMap(reply).get("application");
    List<?> documents = (List<?>) application.get("instance");
    ServiceInstance[] instances =
        documents.stream().map(one -> toInstance((Map<?, ?>) one)).toArray(ServiceInstance[]::new);
    List<ServiceInstance> round =
        new WeightedServiceInstanceListSupplier(ServiceInstanceListSuppliers.from("pay", instances))
            .get()
            .blockFirst();
    return round.stream()
        .collect(Collectors.groupingBy(ServiceInstance::getInstanceId, Collectors.counting()));
  }

  private static ServiceInstance toInstance(Map<?, ?> document) {
    Map<String, String> metadata = new HashMap<>();
    if (document.get("metadata") instanceof Map<?, ?> sent) {
      sent.forEach((key, value) -> metadata.put(key.toString(), value.toString()));
    }
    String id = (String) document.get("instanceId");
    String host = (String) document.get("hostName");
    return new DefaultServiceInstance(id, "pay", host, 80, false, metadata);
  }

  private String send(String method, URI url, String body) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(url)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .headers("Content-Type", "application/json", "Accept", "application/json")
            .build();
    HttpResponse<String> reply = http.send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(reply.statusCode()).as(reply.body()).isIn(200, 204);
    return reply.body();
  }
}

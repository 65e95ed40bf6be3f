package com.example.moving;

import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** A service that knows only Spring Cloud, and nothing of its registry. */
@SpringBootApplication
@RestController
public class Service {

  private final Environment environment;
  private final LoadBalancerClient balancer;
  private final DiscoveryClient discovery;

  Service(Environment environment, LoadBalancerClient balancer, DiscoveryClient discovery) {
    this.environment = environment;
    this.balancer = balancer;
    this.discovery = discovery;
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Service.class, arguments);
  }

  @GetMapping("/greeting")
  String greeting() {
    return environment.resolvePlaceholders("${greeting:hello} from ${spring.application.name}");
  }

  @GetMapping("/ports/{service}")
  List<Integer> ports(@PathVariable("service") String service) {
    return discovery.getInstances(service).stream().map(instance -> instance.getPort()).toList();
  }

  @GetMapping("/call/{service}")
  String call(@PathVariable("service") String service) {
    return RestClient.create()
        .get()
        .uri(balancer.choose(service).getUri().resolve("/greeting"))
        .retrieve()
        .body(String.class);
  }
}

package com.example.shop;

import java.net.URI;
import java.util.List;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

@RestController
class Greetings {
  private final RestClient http;
  private final DiscoveryClient discovery;

  Greetings(RestClient.Builder services, DiscoveryClient discovery) {
    this.http = services.build();
    this.discovery = discovery;
  }

  /** The host of the URL is the name of a service; the load balancer picks an instance. */
  @GetMapping(path = "/greeting", produces = "text/plain")
  String greeting() {
    return http.get().uri("http://greeter/").retrieve().body(String.class);
  }

  @GetMapping("/greeters")
  List<URI> greeters() {
    return discovery.getInstances("greeter").stream().map(ServiceInstance::getUri).toList();
  }
}

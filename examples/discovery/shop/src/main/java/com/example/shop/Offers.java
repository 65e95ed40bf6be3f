package com.example.shop;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** Made anew whenever the configuration changes. */
@RestController
@RefreshScope
class Offers {

  private final String offer;
  private final DiscoveryClient discovery;
  private final RestClient http;

  Offers(
      @Value("${shop.offer:nothing}") String offer,
      DiscoveryClient discovery,
      RestClient.Builder services) {
    this.http = services.build();
    this.offer = offer;
    this.discovery = discovery;
  }

  /** The database is listed only while its health check passes. */
  @GetMapping(path = "/offer", produces = "text/plain")
  String offer() {
    return discovery.getInstances("orders-db").isEmpty() ? "closed" : offer;
  }

  /** Calls the shop of another team, whose namespace is {@code outlet}. */
  @GetMapping(path = "/outlet-offer", produces = "text/plain")
  String outletOffer() {
    return http.get()
        .uri("http://shop.service.outlet.ns.mooring/offer")
        .retrieve()
        .body(String.class);
  }
}

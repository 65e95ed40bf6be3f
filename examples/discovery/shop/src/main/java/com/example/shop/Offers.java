package com.example.shop;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Made anew whenever the configuration changes. */
@RestController
@RefreshScope
class Offers {

  private final String offer;
  private final DiscoveryClient discovery;

  Offers(@Value("${shop.offer:nothing}") String offer, DiscoveryClient discovery) {
    this.offer = offer;
    this.discovery = discovery;
  }

  /** The database is listed only while its health check passes. */
  @GetMapping(path = "/offer", produces = "text/plain")
  String offer() {
    return discovery.getInstances("orders-db").isEmpty() ? "closed" : offer;
  }
}

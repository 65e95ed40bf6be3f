package com.example.starter;

import java.util.stream.Stream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The application that {@link AotIT} processes and runs. */
@EnableAutoConfiguration
@EnableConfigurationProperties(AotShop.Settings.class)
@RestController
public class AotShop {
  @ConfigurationProperties("shop")
  static class Settings {
    private volatile String greeting = "none";

    public void setGreeting(String greeting) {
      this.greeting = greeting;
    }
  }

  private final Settings settings;
  private final LoadBalancerClient balancer;

  AotShop(Settings settings, LoadBalancerClient balancer) {
    this.settings = settings;
    this.balancer = balancer;
  }

  @GetMapping("/greeting")
  String greeting() {
    return settings.greeting;
  }

  /** Returns how many of 100 calls would go to the instance on the host {@code heavy}. */
  @GetMapping("/share")
  long share() {
    return Stream.generate(() -> balancer.choose("pay").getHost())
        .limit(100)
        .filter("heavy"::equals)
        .count();
  }

  @GetMapping("/ledger")
  String ledgerHost() {
    return balancer.choose("ledger.service.pay.ns.mooring").getHost();
  }

  public static void main(String[] args) {
    SpringApplication.run(AotShop.class, args);
  }
}

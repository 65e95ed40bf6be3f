package io.mooring.client.spring;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.Tls;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.ConditionalOnDiscoveryEnabled;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Provides a {@link MooringClient} unless the application has one, registers the application, and
 * backs Spring Cloud's discovery clients and load balancer with Mooring's registry. {@code
 * mooring.enabled=false} turns all of that off.
 */
@AutoConfiguration(
    beforeName = {
      "org.springframework.cloud.client.CommonsClientAutoConfiguration",
      "org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration",
      "org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration"
    })
@ConditionalOnProperty(name = "mooring.enabled", matchIfMissing = true)
@EnableConfigurationProperties(MooringProperties.class)
public final class MooringAutoConfiguration {
  MooringAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  MooringClient mooringClient(MooringProperties properties) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(properties.endpoints())
            .discoverMembers(properties.discoverMembers())
            .timeout(properties.timeout())
            .failoverTimeout(properties.failoverTimeout())
            .sessionTtl(properties.sessionTtl());
    if (properties.username() != null && properties.password() != null) {
      builder.user(properties.username(), properties.password());
    } else if (properties.username() != null || properties.password() != null) {
      throw new IllegalArgumentException("set both mooring.username and mooring.password");
    }
    MooringProperties.TlsFiles files = properties.tls();
    Tls tls = files.caFile() == null ? Tls.systemTrust() : Tls.trusting(files.caFile());
    if (files.certFile() != null && files.keyFile() != null) {
      builder.tls(tls.withCertificate(files.certFile(), files.keyFile()));
    } else if (files.certFile() != null || files.keyFile() != null) {
      throw new IllegalArgumentException("set both mooring.tls.cert-file and mooring.tls.key-file");
    } else if (files.caFile() != null) {
      builder.tls(tls);
    }
    return builder.build();
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  static class DiscoveryConfiguration {
    @Bean
    LiveServices mooringServices(MooringClient client) {
      return new LiveServices(client.registry());
    }

    @Bean
    @ConditionalOnProperty(name = "spring.cloud.discovery.blocking.enabled", matchIfMissing = true)
    DiscoveryClient mooringDiscoveryClient(LiveServices services) {
      return new BlockingDiscovery(services);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  @ConditionalOnClass(name = "reactor.core.publisher.Flux")
  @ConditionalOnProperty(name = "spring.cloud.discovery.reactive.enabled", matchIfMissing = true)
  static class ReactiveDiscoveryConfiguration {
    @Bean
    ReactiveDiscoveryClient mooringReactiveDiscoveryClient(LiveServices services) {
      return new ReactiveDiscovery(services);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  @ConditionalOnClass(
      name = "org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager")
  static class LoadBalancerConfiguration {
    @Bean
    static LoadBalancerCacheBypass mooringLoadBalancerCacheBypass() {
      return new LoadBalancerCacheBypass();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  @ConditionalOnProperty(
      name = {
        "mooring.registration.enabled",
        "spring.cloud.service-registry.auto-registration.enabled"
      },
      matchIfMissing = true)
  static class RegistrationConfiguration {
    @Bean
    SelfRegistration mooringRegistration(
        MooringClient client,
        MooringProperties properties,
        ApplicationContext context,
        InetUtils network) {
      OwnInstance own =
          new OwnInstance(properties.registration(), context.getEnvironment(), network);
      return new SelfRegistration(client.registry(), own, properties, context);
    }
  }
}

package io.mooring.client.spring;

import io.mooring.client.MooringClient;
import io.mooring.client.spring.internal.WeightedBalancing;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.ConditionalOnDiscoveryEnabled;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;

/**
 * Provides a {@link MooringClient} unless the application defines one, registers the application,
 * and backs Spring Cloud's discovery clients and load balancer with Mooring's registry. Set {@code
 * mooring.enabled=false} to disable all of this.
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
  MooringClient mooringClient(MooringProperties properties, Environment environment) {
    String name = properties.registration().name();
    return properties.newClient(
        name != null ? name : environment.getProperty("spring.application.name"));
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  static class DiscoveryConfiguration {
    @Bean
    HeartbeatPublisher mooringHeartbeats(ApplicationContext context) {
      return new HeartbeatPublisher(context);
    }

    @Bean
    LiveServices mooringServices(MooringClient client, HeartbeatPublisher heartbeats) {
      return new LiveServices(client, heartbeats::onRegistryChanged);
    }

    @Bean
    InstanceSelector mooringInstanceSelector(MooringClient client, MooringProperties properties) {
      return new InstanceSelector(
          properties.allRegions() ? client.registry().allRegions() : client.registry());
    }

    @Bean
    @ConditionalOnProperty(name = "spring.cloud.discovery.blocking.enabled", matchIfMissing = true)
    DiscoveryClient mooringDiscoveryClient(
        LiveServices services, InstanceSelector selector, ApplicationContext context) {
      return new BlockingDiscovery(services, selector, EurekaCoexistence.discoveryClient(context));
    }

    /**
     * Without this default, every health request would list all services and make the application
     * watch them.
     */
    @Bean
    static BeanFactoryPostProcessor mooringHealthDefaults(ConfigurableEnvironment environment) {
      Map<String, Object> defaults =
          Map.of("spring.cloud.discovery.client.health-indicator.use-services-query", false);
      return beans ->
          environment.getPropertySources().addLast(new MapPropertySource("mooring", defaults));
    }

    @Bean
    @ConditionalOnClass(name = GatewayLocatorDefaults.LOCATOR_PROPERTIES)
    static GatewayLocatorDefaults mooringGatewayLocatorDefaults() {
      return new GatewayLocatorDefaults();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  @ConditionalOnClass(name = "reactor.core.publisher.Flux")
  @ConditionalOnProperty(name = "spring.cloud.discovery.reactive.enabled", matchIfMissing = true)
  static class ReactiveDiscoveryConfiguration {
    @Bean
    ReactiveDiscoveryClient mooringReactiveDiscoveryClient(
        LiveServices services, InstanceSelector selector, ApplicationContext context) {
      return new ReactiveDiscovery(
          services, selector, EurekaCoexistence.reactiveDiscoveryClient(context));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  @ConditionalOnClass(
      name = "org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager")
  @LoadBalancerClients(defaultConfiguration = WeightedBalancing.class)
  static class LoadBalancerConfiguration {
    /**
     * The Spring bean that advises using a faster cache. Mooring's lists bypass the cache, so the
     * advice does not apply.
     */
    private static final String CAFFEINE_WARNING = "caffeineWarnLogger";

    @Bean
    static BeanDefinitionRegistryPostProcessor mooringNoCaffeineWarning() {
      return definitions -> {
        if (definitions.containsBeanDefinition(CAFFEINE_WARNING)) {
          definitions.removeBeanDefinition(CAFFEINE_WARNING);
        }
      };
    }

    @Bean
    static LoadBalancerCacheBypass mooringLoadBalancerCacheBypass() {
      return new LoadBalancerCacheBypass();
    }

    @Bean
    Ejection mooringEjection(MooringProperties properties) {
      return new Ejection(properties.ejectionTime());
    }
  }

  /**
   * Spring Cloud and applications inject a single bean of each of these types. Ours are fallbacks,
   * so another registry's starter takes precedence.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnDiscoveryEnabled
  @ConditionalOnProperty(name = "mooring.registration.enabled", matchIfMissing = true)
  static class RegistrationConfiguration {
    @Bean
    @Fallback
    OwnRegistration mooringRegistration(
        MooringProperties properties, ApplicationContext context, InetUtils network) {
      return new OwnRegistration(properties.registration(), context, network);
    }

    @Bean
    @Fallback
    MooringServiceRegistry mooringServiceRegistry(
        MooringClient client, MooringProperties properties) {
      return new MooringServiceRegistry(client, properties);
    }

    @Bean
    ApplicationListener<EnvironmentChangeEvent> mooringRegistrationUpdate(
        OwnRegistration own, MooringServiceRegistry registry) {
      return change -> {
        if (own.rebind()) {
          registry.updateAsync(own);
        }
      };
    }

    /**
     * Creates Boot's availability listener first, so that the probe already reflects a new state
     * when we query it.
     */
    @Bean
    Readiness mooringReadiness(
        ObjectProvider<ApplicationAvailability> availability,
        ApplicationContext context,
        MooringProperties properties,
        MooringServiceRegistry registry) {
      availability.ifAvailable(created -> {});
      return new Readiness(context, properties, registry::setReadiness);
    }

    @Bean
    @Fallback
    @ConditionalOnProperty(
        name = "spring.cloud.service-registry.auto-registration.enabled",
        matchIfMissing = true)
    SelfRegistration mooringAutoServiceRegistration(
        MooringServiceRegistry registry, OwnRegistration own, ApplicationContext context) {
      return new SelfRegistration(registry, own, context);
    }

    @Bean
    @ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.annotation.Endpoint")
    static BeanPostProcessor mooringServiceRegistryEndpoint(ApplicationContext context) {
      return new EurekaCoexistence.SharedEndpoint(context);
    }
  }
}

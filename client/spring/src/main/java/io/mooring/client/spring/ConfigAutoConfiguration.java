package io.mooring.client.spring;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.mooring.client.MooringClient;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.info.InfoContributor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.refresh.ConfigDataContextRefresher;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.cloud.util.ConditionalOnBootstrapDisabled;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures live reloading for an application that imports its configuration from Mooring. */
@AutoConfiguration(after = MooringAutoConfiguration.class, before = RefreshAutoConfiguration.class)
@ConditionalOnBean(ConfigReader.Imported.class)
final class ConfigAutoConfiguration {

  private static final String STARTER_CLIENT_BEAN = "mooringClient";

  /**
   * Holds the client used for reloads, which must have the same connection settings as the import.
   * The client is not a bean itself, so the application still sees a single {@link MooringClient}.
   */
  record Connection(MooringClient client, boolean shared) implements AutoCloseable {
    @Override
    public void close() {
      if (!shared) {
        client.close();
      }
    }
  }

  /**
   * Shares only the starter's own client, since an application-defined client may connect to
   * another cluster.
   */
  @Bean
  Connection mooringConfigConnection(
      ConfigurableListableBeanFactory beans, ConfigReader.Imported imported) {
    if (beans.containsBeanDefinition(STARTER_CLIENT_BEAN)
        && MooringAutoConfiguration.class
            .getName()
            .equals(beans.getBeanDefinition(STARTER_CLIENT_BEAN).getFactoryBeanName())) {
      return new Connection(beans.getBean(STARTER_CLIENT_BEAN, MooringClient.class), true);
    }
    return new Connection(imported.settings().properties().newClient(null), false);
  }

  @Bean
  ConfigReload mooringConfigReload(
      ConfigurableApplicationContext context,
      Connection connection,
      ConfigReader.Imported imported,
      ConfigEnvironments environments,
      PropertyReads reads) {
    return new ConfigReload(context, connection.client, imported, environments, reads);
  }

  /** Replaces Spring Cloud's bean of the same name. */
  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnProperty(name = "spring.cloud.refresh.enabled", matchIfMissing = true)
  static RefreshScope refreshScope() {
    return new SelectiveRefreshScope();
  }

  @Bean
  @ConditionalOnProperty(name = "mooring.config.watch", matchIfMissing = true)
  ConfigWatch mooringConfigWatch(
      Connection connection, ConfigReader.Imported imported, ConfigReload reload) {
    return new ConfigWatch(connection.client, imported, reload);
  }

  /**
   * Routes {@code /actuator/refresh} and {@code RefreshEvent} through the same reload logic as
   * pushed changes.
   */
  @Bean
  @ConditionalOnBootstrapDisabled
  @ConditionalOnMissingBean(ContextRefresher.class)
  @ConditionalOnProperty(name = "spring.cloud.refresh.enabled", matchIfMissing = true)
  ConfigDataContextRefresher mooringContextRefresher(
      ConfigurableApplicationContext context,
      ObjectProvider<RefreshScope> scope,
      ConfigReload reload) {
    return new ConfigDataContextRefresher(
        context,
        scope.getIfAvailable(RefreshScope::new),
        new RefreshAutoConfiguration.RefreshProperties()) {
      @Override
      public synchronized Set<String> refresh() {
        return reload.refresh();
      }

      @Override
      public synchronized Set<String> refreshEnvironment() {
        return reload.refresh();
      }
    };
  }

  /**
   * Reports the reload status as info rather than health, because an application that has rejected
   * a change still serves requests.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(InfoContributor.class)
  static class InfoConfiguration {
    @Bean
    InfoContributor mooringConfigInfo(ConfigReader.Imported imported, ConfigReload reload) {
      return info -> {
        ConfigReload.Status status = reload.status();
        info.withDetail(
            "mooringConfig",
            Map.of(
                "directories", List.copyOf(imported.directories()),
                "revision", status.revision(),
                "refused", status.rejected()));
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class MetricsConfiguration {
    @Bean
    MeterBinder mooringConfigMetrics(ConfigReload reload) {
      return registry ->
          Gauge.builder("mooring.config.refused", () -> reload.status().rejected().size())
              .description(
                  "Configuration changes in Mooring that the application rejected and has not"
                      + " applied")
              .register(registry);
    }
  }
}

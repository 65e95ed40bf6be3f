package io.mooring.client.spring;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.boot.context.event.SpringApplicationEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.bootstrap.encrypt.DecryptEnvironmentPostProcessor;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Supports the config import during application startup. It resolves the import settings, and then
 * registers the beans that a reload needs to repeat the import.
 */
final class ConfigStart implements ApplicationListener<SpringApplicationEvent>, Ordered {

  /** Immediately before the Boot listener that runs the environment post-processors. */
  private static final int ORDER = Ordered.HIGHEST_PRECEDENCE + 9;

  private record Start(ConfigReader reader, ConfigEnvironments environments) {}

  private @Nullable Start start;

  @Override
  public int getOrder() {
    return ORDER;
  }

  @Override
  public void onApplicationEvent(SpringApplicationEvent event) {
    if (event instanceof ApplicationEnvironmentPreparedEvent prepared) {
      begin(prepared.getSpringApplication(), prepared.getEnvironment());
    } else if (event instanceof ApplicationPreparedEvent prepared && start != null) {
      finish(start, prepared.getApplicationContext());
      start = null;
    }
  }

  private void begin(SpringApplication application, ConfigurableEnvironment environment) {
    ConfigReader reader =
        new ConfigReader(request -> resolveSettings(application, environment, request));
    start = new Start(reader, new ConfigEnvironments(application, environment));
    environment.getPropertySources().addLast(ConfigImport.using(reader));
  }

  /**
   * Resolves the import settings. Boot resolves an import before it loads profile-specific files,
   * but those files may set the endpoints or the namespace. This method therefore loads all config
   * data except Mooring's in a preliminary pass.
   */
  private static ConfigSettings resolveSettings(
      SpringApplication application,
      ConfigurableEnvironment environment,
      ConfigImport.Request request) {
    ConfigurableEnvironment local = ConfigEnvironments.of(environment.getPropertySources());
    local.getPropertySources().addLast(ConfigImport.using(any -> Map.of()));
    local.setActiveProfiles(request.profiles().getActive().toArray(String[]::new));
    try {
      ConfigDataEnvironmentPostProcessor.applyTo(local);
      new DecryptEnvironmentPostProcessor().postProcessEnvironment(local, application);
    } catch (RuntimeException e) {
      // Another import, or decryption, may need a value from Mooring. Boot reports any other error
      // itself, and finish() rejects the settings if they turn out not to be final.
      return ConfigSettings.of(request.binder());
    }
    return ConfigSettings.of(Binder.get(local));
  }

  private static void finish(Start start, ConfigurableApplicationContext context) {
    context.getEnvironment().getPropertySources().remove(ConfigImport.READER);
    ConfigSettings settings = start.reader.settings();
    if (settings == null) {
      return;
    }
    settings.requireSameIn(context.getEnvironment());
    if (settings.enabled()) {
      context.getBeanFactory().registerSingleton("mooringImported", start.reader.imported());
      context.getBeanFactory().registerSingleton("mooringEnvironments", start.environments);
      PropertyReads.install(context);
    }
  }
}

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
 * Accompanies the import through the start of one application. It finds the settings for the
 * import, and leaves as beans what a reload needs to do the same again.
 */
final class ConfigStart implements ApplicationListener<SpringApplicationEvent>, Ordered {

  /** Directly before Boot's listener that runs the post-processors of the environment. */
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
    ConfigReader reader = new ConfigReader(request -> settings(application, environment, request));
    start = new Start(reader, new ConfigEnvironments(application, environment));
    environment.getPropertySources().addLast(ConfigImport.using(reader));
  }

  /**
   * Boot resolves an import before it loads the files of the profiles, which may set the endpoints
   * or the namespace. So this loads all config data but Mooring's once beforehand.
   */
  private static ConfigSettings settings(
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
      // Another import or the decryption may need a value from Mooring. Boot reports any other
      // fault itself, and finish() refuses settings that turn out not to be final.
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
    settings.requireFinalIn(context.getEnvironment());
    if (settings.enabled()) {
      context.getBeanFactory().registerSingleton("mooringImported", start.reader.imported());
      context.getBeanFactory().registerSingleton("mooringEnvironments", start.environments);
      PropertyReads.install(context);
    }
  }
}

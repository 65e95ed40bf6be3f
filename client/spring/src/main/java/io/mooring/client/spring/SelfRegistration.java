package io.mooring.client.spring;

import java.lang.System.Logger.Level;
import java.util.function.BiConsumer;
import org.springframework.cloud.client.discovery.event.InstancePreRegisteredEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.RegistrationLifecycle;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.ResolvableType;

/**
 * Keeps this application registered while its context is running. It provides the same events and
 * callbacks as Spring Cloud's {@code AbstractAutoServiceRegistration}, which cannot be extended
 * because its constructors differ between Boot 3 and 4.
 *
 * <p>The default lifecycle phase starts last and stops first. The web server is therefore listening
 * before the application registers, and finishes its requests after the application deregisters.
 */
final class SelfRegistration implements SmartLifecycle, AutoServiceRegistration {
  private static final System.Logger LOG = System.getLogger(SelfRegistration.class.getName());

  private final MooringServiceRegistry registry;
  private final OwnRegistration own;
  private final ApplicationContext context;
  private volatile boolean running;

  SelfRegistration(
      MooringServiceRegistry registry, OwnRegistration own, ApplicationContext context) {
    this.registry = registry;
    this.own = own;
    this.context = context;
  }

  @Override
  public void start() {
    if (!own.hasPort()) {
      LOG.log(
          Level.INFO,
          "Not registering in Mooring: the application has no web server and"
              + " mooring.registration.port is not set");
      return;
    }
    EurekaCoexistence.link(own, context);
    context.publishEvent(new InstancePreRegisteredEvent(this, own));
    callLifecycles(RegistrationLifecycle::postProcessBeforeStartRegister);
    registry.register(
        own,
        () -> {
          callLifecycles(RegistrationLifecycle::postProcessAfterStartRegister);
          context.publishEvent(new InstanceRegisteredEvent<>(this, own));
        });
    running = true;
  }

  @Override
  public void stop() {
    running = false;
    try {
      callLifecycles(RegistrationLifecycle::postProcessBeforeStopRegister);
    } finally {
      registry.deregister(own);
    }
    callLifecycles(RegistrationLifecycle::postProcessAfterStopRegister);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** Skips lifecycle beans that are declared for another registry's registration class. */
  private void callLifecycles(BiConsumer<RegistrationLifecycle<Registration>, Registration> step) {
    context
        .<RegistrationLifecycle<Registration>>getBeanProvider(
            ResolvableType.forClassWithGenerics(RegistrationLifecycle.class, Registration.class))
        .orderedStream()
        .forEach(lifecycle -> step.accept(lifecycle, own));
  }
}

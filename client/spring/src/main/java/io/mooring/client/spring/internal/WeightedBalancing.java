package io.mooring.client.spring.internal;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.loadbalancer.core.DelegatingServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.RoundRobinLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.WeightedServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.SimpleObjectProvider;
import org.springframework.context.ApplicationContext;
import reactor.core.publisher.Flux;

/**
 * Makes Spring's default load balancer honor Mooring's weights. This bean is registered in the load
 * balancer context of each service that the application calls. Application-defined load balancers
 * are left unchanged.
 *
 * <p>Spring's {@code weighted} configuration is unsuitable as a default. It cannot be combined with
 * the zone and sticky session configurations, it gives Eureka instances a weight of 1 whereas
 * Mooring's default is 100, and for each request it allocates an array as long as the sum of the
 * weights.
 *
 * <p>This class is public because Spring AOT generates code that refers to it from another package.
 */
public final class WeightedBalancing implements BeanPostProcessor {

  private static final String DEFAULT_BALANCER = "reactorServiceInstanceLoadBalancer";

  private final ApplicationContext context;

  WeightedBalancing(ApplicationContext context) {
    this.context = context;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (!name.equals(DEFAULT_BALANCER) || bean.getClass() != RoundRobinLoadBalancer.class) {
      return bean;
    }
    ServiceInstanceListSupplier supplier =
        context.getBeanProvider(ServiceInstanceListSupplier.class).getIfUnique();
    if (supplier == null || appliesWeights(supplier)) {
      return bean;
    }
    return new RoundRobinLoadBalancer(
        new SimpleObjectProvider<>(new WeightedSupplier(supplier)), supplier.getServiceId());
  }

  private static boolean appliesWeights(ServiceInstanceListSupplier supplier) {
    return supplier instanceof WeightedServiceInstanceListSupplier
        || (supplier instanceof DelegatingServiceInstanceListSupplier outer
            && appliesWeights(outer.getDelegate()));
  }

  /**
   * Picks a single instance by weight if the weights differ. Otherwise, passes all instances to the
   * load balancer.
   */
  private static final class WeightedSupplier extends DelegatingServiceInstanceListSupplier {

    /** Mooring's default weight for an instance. */
    private static final int DEFAULT_WEIGHT = 100;

    /**
     * 2^64 divided by the golden ratio. Its multiples are evenly distributed, even over just a few
     * calls.
     */
    private static final long STEP = 0x9E3779B97F4A7C15L;

    private final AtomicLong position = new AtomicLong(ThreadLocalRandom.current().nextLong());

    WeightedSupplier(ServiceInstanceListSupplier delegate) {
      super(delegate);
    }

    @Override
    public Flux<List<ServiceInstance>> get() {
      return delegate.get().map(this::choose);
    }

    @Override
    @SuppressWarnings("rawtypes") // Required by Spring's signature.
    public Flux<List<ServiceInstance>> get(Request request) {
      return delegate.get(request).map(this::choose);
    }

    private List<ServiceInstance> choose(List<ServiceInstance> instances) {
      long total = 0;
      boolean equal = true;
      for (ServiceInstance instance : instances) {
        total += weightOf(instance);
        equal &= weightOf(instance) == weightOf(instances.get(0));
      }
      if (equal) {
        return instances;
      }
      double fraction = (position.addAndGet(STEP) >>> 11) * 0x1.0p-53; // in [0, 1)
      long rest = (long) (fraction * (double) total);
      for (ServiceInstance instance : instances) {
        rest -= weightOf(instance);
        if (rest < 0) {
          return List.of(instance);
        }
      }
      return instances;
    }

    private static int weightOf(ServiceInstance instance) {
      return instance instanceof SpringInstance ours ? ours.weight() : DEFAULT_WEIGHT;
    }
  }
}

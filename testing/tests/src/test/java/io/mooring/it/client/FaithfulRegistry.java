package io.mooring.it.client;

import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** An instance that stays is in every list, and of those that came and went nothing remains. */
final class FaithfulRegistry implements Guarantee {

  private static final String SERVICE = "proof";

  private final ServiceInstance staying = instance("staying").build();
  private final Discovery discovery;
  private final AtomicLong lists = new AtomicLong();
  private final AtomicLong listsWithoutIt = new AtomicLong();
  private final AtomicLong visitors = new AtomicLong();

  FaithfulRegistry(MooringClient provider, MooringClient consumer) {
    get(provider.registry().register(staying));
    discovery =
        consumer
            .registry()
            .discover(
                SERVICE,
                instances -> {
                  lists.incrementAndGet();
                  listsWithoutIt.addAndGet(instances.contains(staying) ? 0 : 1);
                });
  }

  @Override
  public List<Runnable> steps(List<MooringClient> clients) {
    return IntStream.range(0, 2).<Runnable>mapToObj(i -> () -> visit(clients.get(i))).toList();
  }

  private void visit(MooringClient client) {
    ServiceInstance visitor =
        instance("v" + visitors.incrementAndGet()).status(ServiceInstance.Status.STARTING).build();
    try (Registration registration = get(client.registry().register(visitor))) {
      get(registration.setStatus(ServiceInstance.Status.UP));
    }
  }

  private static ServiceInstance.Builder instance(String id) {
    return ServiceInstance.builder(SERVICE, "http://10.0.0.7:8080").id(id);
  }

  @Override
  public long progress() {
    return lists.get();
  }

  @Override
  public void check(MooringClient judge) {
    eventually("one instance")
        .untilAsserted(() -> {
          assertThat(get(judge.registry().instances(SERVICE))).containsExactly(staying);
          assertThat(discovery.instances()).containsExactly(staying);
        });
    assertThat(listsWithoutIt).hasValue(0);
  }
}

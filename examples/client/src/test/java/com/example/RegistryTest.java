package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.BlockingClient;
import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The registry without a framework. */
@MooringTest
class RegistryTest {

  @Test
  void anInstanceIsFoundOnceItIsUp(MooringCluster cluster) {
    try (MooringClient client = MooringClient.connect(cluster.clientUrls().get(0).toString())) {
      ServiceInstance instance =
          ServiceInstance.builder("pay", "grpc://10.0.0.7:9000")
              .endpoint("http://10.0.0.7:8080")
              .zone("eu-1")
              .status(Status.STARTING)
              .build();
      BlockingClient store = client.blocking();
      Registration registration = store.register(instance);
      store.setStatus(registration, Status.UP);

      Discovery pay = store.discover("pay", all -> System.out.println("pay: " + all));
      List<ServiceInstance> instances = pay.instances();
      assertEquals(List.of(registration.instance()), instances);
    }
  }
}

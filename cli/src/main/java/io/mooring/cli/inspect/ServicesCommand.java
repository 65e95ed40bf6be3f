package io.mooring.cli.inspect;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.Table;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** The command {@code mooring services}. */
@CommandLine.Command(
    name = "services",
    description = {
      "Lists the instances in the service registry.",
      "",
      "Only those with the status UP get traffic. The exit code is 3 if NAME has no instance."
    })
public final class ServicesCommand extends ClientCommand {

  @Parameters(arity = "0..1", paramLabel = "NAME", description = "one service [all]")
  private @Nullable String name;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    List<ServiceInstance> instances = read(cluster);
    if (instances.isEmpty()) {
      String none =
          name == null ? "no service is registered" : "no such service: " + SafeText.of(name);
      invocation.err().println("mooring: " + none);
      return name == null ? 0 : NOT_FOUND;
    }
    if (json()) {
      instances.forEach(instance -> invocation.out().println(SafeText.json(object(instance))));
    } else {
      Table table = new Table("SERVICE", "ID", "STATUS", "ENDPOINTS", "VERSION", "ZONE", "WEIGHT");
      instances.forEach(instance -> table.add(row(instance)));
      invocation.out().print(table);
    }
    return 0;
  }

  private List<ServiceInstance> read(RemoteCluster cluster) {
    Registry registry = cluster.client().registry();
    List<ServiceInstance> instances = new ArrayList<>();
    for (String service : name == null ? cluster.await(registry.services()) : List.of(name)) {
      try {
        instances.addAll(cluster.await(registry.instances(service)));
      } catch (IllegalArgumentException e) {
        throw UsageException.invalid("services: " + e.getMessage());
      }
    }
    return instances;
  }

  private static List<String> row(ServiceInstance instance) {
    return List.of(
        instance.name(),
        instance.id(),
        instance.status().name(),
        String.join(",", endpoints(instance)),
        instance.version(),
        instance.zone().orElse(""),
        Integer.toString(instance.weight()));
  }

  private static JsonObject object(ServiceInstance instance) {
    return new JsonObject()
        .put("name", instance.name())
        .put("id", instance.id())
        .put("status", instance.status().name())
        .put("endpoints", endpoints(instance))
        .put("version", instance.version())
        .put("weight", instance.weight())
        .put("metadata", instance.metadata());
  }

  private static List<String> endpoints(ServiceInstance instance) {
    return instance.endpoints().stream().map(URI::toString).toList();
  }
}

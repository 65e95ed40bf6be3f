package io.mooring.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/**
 * The manifests for Kubernetes and Docker Compose, as far as a machine without containers can check
 * them: names that refer to each other match, and the server accepts the settings.
 */
class ManifestsTest {

  private static final Path CONF = Path.of("../../conf").toAbsolutePath().normalize();
  private static final String IMAGE_SETTINGS =
      CONF.resolve("packages/image/mooring.yml").toString();

  @Test
  void theNamesInTheKubernetesManifestMatch() throws IOException {
    List<Map<String, Object>> all = documents("kubernetes/base/mooring.yaml");
    Map<String, Object> set = only(all, "StatefulSet");
    Map<String, Object> pod = map(set, "spec", "template");
    Map<String, Object> container = list(pod, "spec", "containers").get(0);
    Object labels = map(pod, "metadata", "labels");
    assertThat(map(set, "spec", "selector", "matchLabels")).isEqualTo(labels);
    assertThat(map(only(all, "PodDisruptionBudget"), "spec", "selector", "matchLabels"))
        .isEqualTo(labels);

    Map<Object, Object> ports = new HashMap<>();
    list(container, "ports")
        .forEach(port -> ports.put(port.get("name"), port.get("containerPort")));
    List<Object> services = new ArrayList<>();
    for (Map<String, Object> service : ofKind(all, "Service")) {
      services.add(map(service, "metadata").get("name"));
      assertThat(map(service, "spec", "selector")).isEqualTo(labels);
      assertThat(list(service, "spec", "ports"))
          .allSatisfy(port -> assertThat(ports).containsEntry(port.get("name"), port.get("port")));
    }
    assertThat(services).contains(map(set, "spec").get("serviceName"));

    assertThat(map(list(container, "envFrom").get(0), "secretRef"))
        .as("without the Secret, the pods would use the public token")
        .isEqualTo(Map.of("name", "mooring-token"));

    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      Map<String, Object> get = map(container, probe, "httpGet");
      assertThat(ports).containsKey(get.get("port"));
      assertThat(get.get("path")).isIn("/livez", "/readyz");
    }
    List<Object> volumes = new ArrayList<>();
    list(pod, "spec", "volumes").forEach(volume -> volumes.add(volume.get("name")));
    list(set, "spec", "volumeClaimTemplates")
        .forEach(claim -> volumes.add(map(claim, "metadata").get("name")));
    assertThat(list(container, "volumeMounts"))
        .allSatisfy(mount -> assertThat(volumes).contains(mount.get("name")));
  }

  @Test
  void theServerAcceptsTheSettingsOfEachPod() throws IOException {
    Map<String, Object> set = only(documents("kubernetes/base/mooring.yaml"), "StatefulSet");
    Map<String, Object> tls = documents("kubernetes/tls/tls.yaml").get(0);
    int replicas = value(map(set, "spec"), "replicas");
    for (int pod = 0; pod < replicas; pod++) {
      Map<String, String> settings = settings(set, "mooring-" + pod);
      assertCluster(settings, replicas);
      String cluster = value(settings, "MOORING_INITIAL_CLUSTER");
      Map<String, String> secure = new HashMap<>(settings);
      secure.putAll(settings(tls, "mooring-" + pod));
      assertThat(secure.get("MOORING_INITIAL_CLUSTER"))
          .isEqualTo(cluster.replace("http:", "https:"));
      // The files of certificates are not here, so only their settings are left out.
      secure.keySet().removeIf(name -> name.matches(".*_(FILE|AUTH)"));
      secure.put("MOORING_AUTO_TLS", "true");
      secure.put("MOORING_PEER_AUTO_TLS", "true");
      assertCluster(secure, replicas);
    }
  }

  @Test
  void readReplicasHaveTheSettingsAndMemoryOfTheMembers() throws IOException {
    Map<String, Object> set = only(documents("kubernetes/base/mooring.yaml"), "StatefulSet");
    List<Map<String, Object>> all = documents("kubernetes/replicas/replicas.yaml");
    Map<String, Object> deployment = only(all, "Deployment");
    assertThat(map(deployment, "spec", "template", "metadata", "labels"))
        .isEqualTo(map(only(all, "Service"), "spec", "selector"))
        .isNotEqualTo(map(set, "spec", "selector", "matchLabels"));
    assertThat(map(only(all, "PodDisruptionBudget"), "spec", "selector"))
        .isEqualTo(map(deployment, "spec", "selector"));
    Map<String, Object> replica = list(deployment, "spec", "template", "spec", "containers").get(0);
    Map<String, Object> member = list(set, "spec", "template", "spec", "containers").get(0);
    for (String field : List.of("envFrom", "volumeMounts")) {
      assertThat(replica).containsEntry(field, member.get(field));
    }
    Map<String, Object> claim = list(set, "spec", "volumeClaimTemplates").get(0);
    Map<String, Object> requests = new HashMap<>(map(member, "resources", "requests"));
    requests.put("ephemeral-storage", map(claim, "spec", "resources", "requests").get("storage"));
    assertThat(map(replica, "resources"))
        .isEqualTo(Map.of("requests", requests, "limits", map(member, "resources", "limits")));

    Map<String, String> settings = settings(deployment, "pod");
    assertThat(
            ConfigTestKit.read(settings, "--config-file", IMAGE_SETTINGS).cluster().isReadReplica())
        .isTrue();
    assertThat(sharedSettings(deployment)).isEqualTo(sharedSettings(set));
    assertThat(sharedSettings(documents("kubernetes/replicas-tls/tls.yaml").get(0)))
        .isEqualTo(sharedSettings(documents("kubernetes/tls/tls.yaml").get(0)));
  }

  /** Returns the settings that must be the same for members and read replicas. */
  private static Map<String, String> sharedSettings(Map<String, Object> workload) {
    Map<String, String> settings = settings(workload, "pod");
    settings.keySet().removeIf(name -> name.matches(".*(ADVERTISE.*|PEER_URLS|STATE|REPLICA)"));
    return settings;
  }

  @Test
  void theNamesInTheComposeFileMatch() throws IOException {
    Map<String, Object> compose = documents("compose/compose.yml").get(0);
    Map<String, Object> services = map(compose, "services");
    List<Object> targets = new ArrayList<>();
    for (String name : List.of("m1", "m2", "m3")) {
      Map<String, String> settings = new HashMap<>();
      map(services, name, "environment")
          .forEach((key, value) -> settings.put(key, String.valueOf(value)));
      assertThat(settings).containsEntry("MOORING_NAME", name);
      NodeConfig config = assertCluster(settings, 3);
      assertThat(config.cluster().token())
          .as("the default token would not let a member rejoin")
          .isNotEqualTo("etcd-cluster");
      targets.add(name + ":" + config.urls().listenMetrics().get(0).getPort());
      assertThat(map(compose, "volumes")).containsKey(name);
    }
    Map<String, Object> prometheus = documents("compose/prometheus.yml").get(0);
    Map<String, Object> job = list(prometheus, "scrape_configs").get(0);
    assertThat(list(job, "static_configs").get(0)).containsEntry("targets", targets);
    for (String name : List.of("prometheus", "grafana")) {
      List<?> mounts = (List<?>) map(services, name).get("volumes");
      assertThat(mounts)
          .map(mount -> mount.toString().split(":", 2)[0])
          .filteredOn(file -> file.startsWith("./"))
          .isNotEmpty()
          .allSatisfy(file -> assertThat(CONF.resolve("compose").resolve(file)).exists());
    }
    documents("compose/grafana.yml");
    documents("compose/dashboards.yml");
  }

  /** Reads settings on top of those in the image, and checks the addresses of the cluster. */
  private static NodeConfig assertCluster(Map<String, String> settings, int members) {
    String cluster = value(settings, "MOORING_INITIAL_CLUSTER");
    NodeConfig config = ConfigTestKit.read(settings, "--config-file", IMAGE_SETTINGS);
    assertThat(cluster.split(",", -1))
        .hasSize(members)
        .contains(
            settings.get("MOORING_NAME")
                + "="
                + settings.get("MOORING_INITIAL_ADVERTISE_PEER_URLS"));
    assertThat(config.cluster().joinsAutomatically()).isTrue();
    assertThat(config.limits().quotaBytes()).isPositive();
    assertThat(config.urls().listenClient()).extracting(URI::getPort).containsExactly(2379);
    return config;
  }

  private static Map<String, String> settings(Map<String, Object> set, String pod) {
    Map<String, String> settings = new HashMap<>();
    for (Map<String, Object> variable :
        list(list(set, "spec", "template", "spec", "containers").get(0), "env")) {
      String name = value(variable, "name");
      if (name.startsWith("MOORING_")) {
        String text = value(variable, "value");
        settings.put(name, text.replace("$(POD_NAME)", pod));
      }
    }
    return settings;
  }

  private static Map<String, Object> only(List<Map<String, Object>> documents, String kind) {
    List<Map<String, Object>> found = ofKind(documents, kind);
    assertThat(found).as(kind).hasSize(1);
    return found.get(0);
  }

  private static List<Map<String, Object>> ofKind(
      List<Map<String, Object>> documents, String kind) {
    return documents.stream().filter(each -> kind.equals(each.get("kind"))).toList();
  }

  private static Map<String, Object> map(Map<String, Object> from, String... path) {
    Map<String, Object> found = from;
    for (String name : path) {
      found = value(found, name);
    }
    return found;
  }

  private static List<Map<String, Object>> list(Map<String, Object> from, String... path) {
    int last = path.length - 1;
    return value(map(from, Arrays.copyOf(path, last)), path[last]);
  }

  /** Returns a value that must be there, with the type that the file gives it. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // a wrong type fails the test
  private static <T> T value(Map<String, ?> from, String name) {
    return (T) Objects.requireNonNull(from.get(name), name);
  }

  /** Reads the documents of a YAML file, which may not repeat a key. */
  @SuppressWarnings("unchecked") // all documents here are mappings
  private static List<Map<String, Object>> documents(String file) throws IOException {
    LoaderOptions options = new LoaderOptions();
    options.setAllowDuplicateKeys(false);
    List<Map<String, Object>> documents = new ArrayList<>();
    String text = Files.readString(CONF.resolve(file));
    for (Object document : new Yaml(new SafeConstructor(options)).loadAll(text)) {
      documents.add((Map<String, Object>) document);
    }
    return documents;
  }
}

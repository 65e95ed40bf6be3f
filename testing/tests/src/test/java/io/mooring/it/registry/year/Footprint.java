package io.mooring.it.registry.year;

import static io.mooring.testing.JsonClient.base64;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures what a member holds. It must run in a process of its own. */
record Footprint(ClusterMember member, ProcessHandle process) {

  private static final Pattern HISTOGRAM_ROW =
      Pattern.compile("\\s*\\d+:\\s+(\\d+)\\s+(\\d+)\\s+(\\S+).*");

  /** The objects that survive a full collection. */
  record Heap(long bytes, Map<String, Long> objectsByClass) {}

  /** Returns the keys, with {@code #} for each id and day. */
  Set<String> keyForms() {
    JsonObject all = JsonObject.of("key", base64("\0"), "rangeEnd", base64("\0"), "keysOnly", true);
    Set<String> forms = new TreeSet<>();
    for (Object found : gateway().rpc("kv/range", all).getJsonArray("kvs", new JsonArray())) {
      String key = JsonClient.text(((JsonObject) found).getString("key"));
      forms.add(key.replaceAll("[0-9a-f-]{12,}|[0-9]+", "#"));
    }
    return forms;
  }

  int leases() {
    return gateway().rpc("lease/leases", "{}").getJsonArray("leases", new JsonArray()).size();
  }

  /** Returns how many revisions can still be read. */
  long history() {
    return revision() - (long) metrics().value("etcd_debugging_mvcc_compact_revision");
  }

  long revision() {
    return (long) metrics().value("etcd_debugging_mvcc_current_revision");
  }

  /** Returns the size of the engine's file. */
  long diskBytes() {
    return (long) metrics().value("etcd_mvcc_db_total_size_in_bytes");
  }

  Heap heap() throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process histogram =
        new ProcessBuilder(jcmd.toString(), Long.toString(process.pid()), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String text = new String(histogram.getInputStream().readAllBytes(), UTF_8);
    assertThat(histogram.waitFor()).as(text).isZero();
    long bytes = 0;
    Map<String, Long> objects = new TreeMap<>();
    for (String line : text.lines().toList()) {
      Matcher row = HISTOGRAM_ROW.matcher(line);
      if (row.matches()) {
        objects.merge(row.group(3), Long.parseLong(row.group(1)), Long::sum);
        bytes += Long.parseLong(row.group(2));
      }
    }
    assertThat(objects).as(text).isNotEmpty();
    return new Heap(bytes, objects);
  }

  private JsonClient gateway() {
    return new JsonClient(member.clientUrl());
  }

  private MetricsPage metrics() {
    return MetricsPage.of(member.clientUrl().getPort());
  }
}

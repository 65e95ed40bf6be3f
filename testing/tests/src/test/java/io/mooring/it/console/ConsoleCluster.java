package io.mooring.it.console;

import static io.mooring.testing.JsonClient.base64;

import io.mooring.api.os.TemporaryDirectory;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Real members for a browser, on lmdb, rocksdb and memory in turn. They are numbered from 0. */
final class ConsoleCluster implements AutoCloseable {

  private final TemporaryDirectory directory;
  private final ServerCluster servers;
  private final int size;
  private String rootToken = "";

  private ConsoleCluster(TemporaryDirectory directory, List<Program> programs) {
    this.directory = directory;
    this.servers = ServerCluster.start(directory.path(), programs);
    this.size = programs.size();
  }

  /** Starts one to three members, and waits until all serve. */
  static ConsoleCluster start(int size, String... flags) {
    String[] all =
        Stream.concat(
                Stream.of("--bcrypt-cost=4", "--browser-hosts=" + Browser.SITE), Stream.of(flags))
            .toArray(String[]::new);
    try {
      return new ConsoleCluster(
          TemporaryDirectory.create("console"), Program.mixed(all).subList(0, size));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String url(int member) {
    return ServerProcess.url(servers.clientPorts().get(member));
  }

  /** Waits until the living members agree on a leader. */
  int leader() {
    return servers.awaitLeaderAmong(living().toArray());
  }

  void kill(int member) {
    servers.kill9(member);
  }

  void restart(int member) {
    servers.restart(member);
  }

  /** The processes, for other faults. */
  ServerCluster servers() {
    return servers;
  }

  /** Calls the gateway of a living member, as root once there are users. The call must succeed. */
  JsonObject rpc(String path, JsonObject body) {
    JsonClient client =
        new JsonClient(servers.clientPorts().get(living().findFirst().orElseThrow()));
    return (rootToken.isEmpty() ? client : client.with("Authorization", rootToken)).rpc(path, body);
  }

  void put(String key, String value) {
    put(key, value, 0);
  }

  void put(String key, String value, long lease) {
    rpc(
        "kv/put",
        JsonObject.of("key", base64(key), "value", base64(value), "lease", Long.toString(lease)));
  }

  void put(String key, byte[] value) {
    rpc(
        "kv/put",
        JsonObject.of("key", base64(key), "value", Base64.getEncoder().encodeToString(value)));
  }

  /** Returns the value of a key as text, or null if it does not exist. */
  @Nullable String get(String key) {
    JsonArray found = rpc("kv/range", JsonClient.key(key)).getJsonArray("kvs");
    return found == null ? null : JsonClient.text(found.getJsonObject(0).getString("value", ""));
  }

  /** Puts the keys {@code prefix + i}, in as few revisions as possible. */
  void putMany(String prefix, int count) {
    for (int from = 0; from < count; from += 100) {
      JsonArray puts = new JsonArray();
      for (int i = from; i < Math.min(count, from + 100); i++) {
        puts.add(JsonObject.of("request_put", JsonClient.key(prefix + i)));
      }
      rpc("kv/txn", JsonObject.of("success", puts));
    }
  }

  /** Returns the id of a new lease. */
  long grant(long ttlSeconds) {
    return Long.parseLong(rpc("lease/grant", JsonObject.of("TTL", ttlSeconds)).getString("ID"));
  }

  /**
   * Adds the users root, ann and bob, each with the name as password, and switches them on.
   *
   * @param prefix the keys that ann may read and write, ending in ASCII; bob has none
   */
  void enableAuth(String prefix) {
    for (String name : List.of("root", "ann", "bob")) {
      rpc("auth/user/add", JsonObject.of("name", name, "password", name));
      rpc("auth/role/add", JsonObject.of("name", name));
      rpc("auth/user/grant", JsonObject.of("user", name, "role", name));
    }
    int last = prefix.length() - 1;
    String end = prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
    JsonObject keys =
        JsonObject.of("permType", "READWRITE", "key", base64(prefix), "range_end", base64(end));
    rpc("auth/role/grant", JsonObject.of("name", "ann", "perm", keys));
    rpc("auth/enable", JsonObject.of());
    rootToken =
        rpc("auth/authenticate", JsonObject.of("name", "root", "password", "root"))
            .getString("token");
  }

  private IntStream living() {
    return IntStream.range(0, size).filter(servers::isAlive);
  }

  @Override
  public void close() {
    try (directory) {
      servers.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

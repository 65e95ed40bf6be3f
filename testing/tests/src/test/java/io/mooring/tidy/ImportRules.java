package io.mooring.tidy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The rules for imports that the compiler does not enforce. It keeps the order of the modules; this
 * class keeps the order of the packages inside each, keeps the dialects to the registry's module
 * although Maven also gives them the layers below it, and keeps the server out of the client's
 * internals.
 */
final class ImportRules {

  /**
   * For each module with several packages, one layer in each line, from the top down. A package may
   * use those of the lines below it, and no other of its module: none from its own line either.
   * Names are relative to {@code io.mooring}, which is {@code .} itself; {@code a..} is a package
   * with its subpackages, which may use each other. That is for the libraries of the client, whose
   * internal packages throw their public exceptions.
   */
  static final String LAYERS =
      """
      # testkit
      testkit
      testkit.internal   testkit.internal.server
      testkit.internal.bridge

      # cli
      server
      cli
      cli.admin   cli.auth   cli.cluster   cli.importing
      cli.inspect   cli.keys   cli.registry   cli.revert   cli.snapshot
      cli.process
      cli.cert   cli.training
      cli.command   cli.plugin

      # sim
      sim.cluster
      sim
      check

      # bench
      bench
      bench.options
      bench.load   bench.report
      bench.target
      bench.support
      loadclient

      # node/dialect-consul
      dialect.consul
      dialect.consul.catalog   dialect.consul.session
      dialect.consul.agent   dialect.consul.kv
      dialect.consul.http

      # node
      .   member.control
      member
      member.bootstrap   member.peers
      member.datadir   member.listeners   metrics

      # node/registry
      dialect   registry.api
      registry.web
      health
      registry.leader   registry.dns
      catalogue.control
      catalogue.store
      catalogue
      registry.json

      # node/server
      net.http   net.gateway
      net.grpc
      service
      audit   diagnostics   service.inquiry   service.leader   service.local
      service.call
      auth
      config
      config.catalogue

      # node/store
      store
      background   damage
      snapshot
      admission   backup   membership   watch
      quota
      read
      lease
      outage
      apply
      apply.largedelete
      raft   verify
      machine
      machine.auth
      machine.mvcc
      machine.cluster   machine.hash   machine.lease   backup.bolt

      # node/consensus
      log   peer
      raft.core

      # node/base
      net.dial
      net.tls
      eventloop
      net.vertx
      net.http2
      base

      # client, and its adapters
      client..

      # storage-common
      api.storage.ordered
      api.storage.heap
      api.storage.tree

      # api
      api.storage.transfer
      api.storage   api.error   api.os   api.registry
      api.util
      """;

  /** A dialect uses the registry, and etcd's errors and messages. */
  private static final Set<String> FOR_DIALECTS = Set.of("node/registry", "api");

  /**
   * The only server class that may use the client's internals. It is itself a client: token
   * discovery and the CLI reach another cluster through it.
   */
  private static final String REMOTE_CLUSTER =
      "node/src/main/java/io/mooring/member/bootstrap/RemoteCluster.java";

  /** These run with the shaded client, which relocates the classes in {@code api}. */
  private static final Set<String> SHADED_CLIENT_USERS = Set.of("client/grpc", "client/spring");

  private static final Pattern PACKAGE = Pattern.compile("(?m)^package io\\.mooring([\\w.]*);");
  private static final Pattern CLASS =
      Pattern.compile("\\bio\\.mooring((?:\\.[a-z]\\w*)*)\\.[A-Z]\\w*");

  /** A name in the table. Higher layers have lower numbers. */
  private record Place(String name, int layer) {}

  private final List<List<String>> layers;
  private final Map<String, String> moduleOfPackage = new HashMap<>();
  private final Set<String> faults = new TreeSet<>();

  private ImportRules(String table) {
    layers =
        table
            .lines()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .map(line -> List.of(line.strip().split(" +")))
            .toList();
  }

  /**
   * Returns the violations, one line each.
   *
   * @param table such as {@link #LAYERS}
   * @param texts the main sources, by path from the root
   */
  static Set<String> check(String table, Map<String, String> texts) {
    ImportRules rules = new ImportRules(table);
    texts.forEach(rules::addPackage);
    texts.forEach((file, text) -> rules.checkFile(file, SourceRules.code(text)));
    return rules.faults;
  }

  private void addPackage(String file, String text) {
    String name = packageOf(text);
    if (name == null) {
      faults.add(file + " is not in a package below io.mooring");
      return;
    }
    String other = moduleOfPackage.putIfAbsent(name, moduleOf(file));
    if (other != null && !other.equals(moduleOf(file))) {
      faults.add("the package " + name + " is in two modules");
    }
  }

  private void checkFile(String file, String code) {
    String from = packageOf(code);
    String module = moduleOf(file);
    for (Matcher used = CLASS.matcher(code); from != null && used.find(); ) {
      String to = relative(used.group(1));
      // Packages without sources are generated from the messages in api.
      String usedModule = moduleOfPackage.getOrDefault(to, "api");
      if (covers("client.internal..", to)
          && module.startsWith("node")
          && !file.equals(REMOTE_CLUSTER)) {
        faults.add(file + " uses " + used.group() + ", which is internal to the client");
      } else if (usedModule.equals("api") && SHADED_CLIENT_USERS.contains(module)) {
        faults.add(file + " uses " + used.group() + ", which the shaded client relocates");
      } else if (!usedModule.equals(module)) {
        if (module.startsWith("node/dialect-") && !FOR_DIALECTS.contains(usedModule)) {
          faults.add(file + " uses " + used.group() + ", which is not in the registry's module");
        }
      } else if (!to.equals(from) && moduleOfPackage.containsKey(to) && !mayUse(from, to)) {
        faults.add(file + " uses " + used.group() + ", which is not below " + from);
      }
    }
  }

  private boolean mayUse(String from, String to) {
    Place user = placeOf(from);
    Place used = placeOf(to);
    return user == null || used == null || used.equals(user) || used.layer() > user.layer();
  }

  /** Returns the place with the longest name for a package; without one, null and a fault. */
  private Place placeOf(String name) {
    Place found = null;
    for (int i = 0; i < layers.size(); i++) {
      for (String listed : layers.get(i)) {
        if (covers(listed, name) && (found == null || listed.length() > found.name().length())) {
          found = new Place(listed, i);
        }
      }
    }
    if (found == null) {
      faults.add("the package " + name + " has no layer in ImportRules");
    }
    return found;
  }

  /** Returns the name of a source's package as the table has it, or null outside the project's. */
  private static String packageOf(String text) {
    Matcher declared = PACKAGE.matcher(text);
    return declared.find() ? relative(declared.group(1)) : null;
  }

  private static String relative(String afterMooring) {
    return afterMooring.isEmpty() ? "." : afterMooring.substring(1);
  }

  private static String moduleOf(String file) {
    return file.substring(0, file.indexOf("/src/"));
  }

  /** Whether a name such as {@code a.b} or {@code a..} stands for a package. */
  static boolean covers(String listed, String packageName) {
    return listed.endsWith("..")
        ? (packageName + ".").startsWith(listed.substring(0, listed.length() - 1))
        : listed.equals(packageName);
  }
}

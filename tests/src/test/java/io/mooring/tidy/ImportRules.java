package io.mooring.tidy;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The layers of the project's packages. It reads sources rather than classes, and so sees every
 * module, also those that are not on the class path of this one.
 */
final class ImportRules {

  /**
   * One layer in each line, from the top down. A package may use those of the lines below it, and
   * no other: none from its own line either. Names are relative to {@code io.mooring}, which is
   * {@code .} itself; {@code a..} is a package with its subpackages, which may use each other. That
   * is for the libraries of the client, whose internal packages throw their public exceptions.
   */
  static final String LAYERS =
      """
      # what programs and their tests add to the client
      testkit   client.vertx..   client.grpc..   client.spring..
      testkit.internal   testkit.internal.server
      testkit.internal.bridge

      # the program
      server
      cli
      cli.admin   cli.auth   cli.cert   cli.cluster   cli.importing
      cli.inspect   cli.keys   cli.registry   cli.revert   cli.snapshot
      cli.process
      cli.command   cli.plugin

      # other registries' protocols
      dialect.consul   dialect.eureka

      # the simulator
      sim.cluster
      sim
      simulated

      # a member
      .   member.control
      member
      member.bootstrap   member.peers
      member.datadir   member.listeners   metrics

      # serving clients
      console   dialect   registry.api
      registry.web
      health
      registry.leader
      net.http   net.gateway   registry.dns
      net.grpc
      service
      catalogue.control
      catalogue.store
      audit   diagnostics   service.inquiry   service.leader   service.local
      service.call
      admission   auth   backup   background   membership   watch
      catalogue
      registry.json
      config   read
      config.catalogue
      lease   snapshot

      # replicating
      apply
      apply.largedelete
      raft
      machine
      machine.auth
      machine.mvcc
      machine.cluster   machine.hash   machine.lease
      log   peer

      # threads and sockets
      net.dial
      net.tls
      eventloop
      net.vertx
      net.http2   raft.core   backup.bolt
      base

      # what knows nothing of a member
      bench   bench.engine
      bench.load   bench.report
      bench.target
      bench.client
      client..   check   storage.lmdb   storage.memory   storage.rocksdb
      api.storage.ordered
      api.storage.heap   api.storage.transfer
      api.storage.tree
      api.storage   api.error
      api.authpb   api.etcdserverpb   api.health   api.internalpb   api.mvccpb   api.v3electionpb
      api.v3lockpb
      """;

  private static final Pattern PACKAGE = Pattern.compile("(?m)^package io\\.mooring([\\w.]*);");
  private static final Pattern CLASS =
      Pattern.compile("\\bio\\.mooring((?:\\.[a-z]\\w*)*)\\.[A-Z]\\w*");

  /** A name in the table. Higher layers have lower numbers. */
  private record Place(String name, int layer) {}

  private final List<List<String>> layers;

  /** Reads a table such as {@link #LAYERS}. */
  ImportRules(String table) {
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
   * @param texts the main sources, by path from the root
   */
  Set<String> check(Map<String, String> texts) {
    Set<String> faults = new TreeSet<>();
    texts.forEach((file, text) -> checkFile(file, SourceRules.code(text), faults));
    return faults;
  }

  private void checkFile(String file, String code, Set<String> faults) {
    Matcher declared = PACKAGE.matcher(code);
    if (!declared.find()) {
      faults.add(file + " is not in a package below io.mooring");
      return;
    }
    Place from = placeOf(declared.group(1), faults);
    for (Matcher used = CLASS.matcher(code); from != null && used.find(); ) {
      Place to = placeOf(used.group(1), faults);
      if (to != null && !to.equals(from) && to.layer() <= from.layer()) {
        faults.add(file + " uses " + used.group() + ", which is not below " + from.name());
      }
    }
  }

  /**
   * Returns the place with the longest name that stands for a package; without one, null and a
   * fault.
   *
   * @param suffix what follows {@code io.mooring} in the name of the package
   */
  private Place placeOf(String suffix, Set<String> faults) {
    String name = suffix.isEmpty() ? "." : suffix.substring(1);
    Place found = null;
    for (int i = 0; i < layers.size(); i++) {
      for (String listed : layers.get(i)) {
        if (covers(listed, name) && (found == null || listed.length() > found.name().length())) {
          found = new Place(listed, i);
        }
      }
    }
    if (found == null) {
      faults.add("the package io.mooring" + suffix + " has no layer in ImportRules");
    }
    return found;
  }

  /** Whether a name such as {@code a.b} or {@code a..} stands for a package. */
  static boolean covers(String listed, String packageName) {
    return listed.endsWith("..")
        ? (packageName + ".").startsWith(listed.substring(0, listed.length() - 1))
        : listed.equals(packageName);
  }
}

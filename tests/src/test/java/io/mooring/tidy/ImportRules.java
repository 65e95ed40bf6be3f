package io.mooring.tidy;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The table of allowed and forbidden dependencies between packages. {@code a.b..} names a package
 * with its subpackages, and {@code a.b} names the package alone.
 */
final class ImportRules {

  /**
   * One rule.
   *
   * @param scope classes to which the rule applies
   * @param only the only classes that the scope may depend on; empty if there is no such limit
   * @param never classes that the scope must not depend on
   */
  record Row(String scope, List<String> only, List<String> never) {
    static Row never(String scope, String... never) {
      return new Row(scope, List.of(), List.of(never));
    }

    static Row only(String scope, String... only) {
      return new Row(scope, List.of(only), List.of());
    }
  }

  private static final String M = "io.mooring.";
  private static final String ENGINE = M + "api.storage..";
  private static final String VERTX = "io.vertx..";
  private static final String PROTOBUF = "com.google.protobuf..";
  private static final String[] NODE = {
    M + "apply..",
    M + "background..",
    M + "backup..",
    M + "backup.bolt..",
    M + "net.client..",
    M + "net.dial..",
    M + "api.error..",
    M + "eventloop..",
    M + "net.gateway..",
    M + "net.grpc..",
    M + "net.http..",
    M + "net.http2..",
    M + "lease..",
    M + "cli..",
    M + "log..",
    M + "auth..",
    M + "machine..",
    M + "metrics..",
    M + "peer..",
    M + "raft..",
    M + "read..",
    M + "member..",
    M + "service..",
    M + "snapshot..",
    M + "net.tls..",
    M + "watch.."
  };

  /** All packages above {@code eventloop}, {@code error} and {@code base}. */
  private static final String[] ABOVE_LOOP = {
    M + "apply..",
    M + "background..",
    M + "backup..",
    M + "backup.bolt..",
    M + "net.client..",
    M + "net.dial..",
    M + "net.gateway..",
    M + "net.grpc..",
    M + "net.http..",
    M + "net.http2..",
    M + "lease..",
    M + "cli..",
    M + "log..",
    M + "auth..",
    M + "machine..",
    M + "metrics..",
    M + "peer..",
    M + "raft..",
    M + "read..",
    M + "member..",
    M + "service..",
    M + "snapshot..",
    M + "net.tls..",
    M + "watch..",
    ENGINE
  };

  /** The packages that serve clients. */
  private static final String[] CLIENT_SIDE = {
    M + "net.gateway..", M + "net.grpc..", M + "net.http..", M + "net.http2..", M + "service.."
  };

  /** Formats whose readers create objects of any class, or read other files. */
  private static final String[] UNSAFE_FORMATS = {
    "java.io.ObjectInputStream",
    "java.beans.XMLDecoder",
    "javax.xml..",
    "com.fasterxml.jackson.databind..",
    "com.google.gson.."
  };

  /** The classes that give access to stored keys. */
  private static final String[] READING = {
    M + "api.storage.Snapshot",
    M + "api.storage.WriteBatch",
    M + "api.storage.VersionReader",
    M + "api.storage.VersionCursor",
    M + "api.storage.ChangeCursor",
    M + "api.storage.TableCursor"
  };

  /** The rules of the architecture. */
  static final List<Row> TABLE =
      List.of(
          Row.never("io.mooring..", UNSAFE_FORMATS),
          Row.never(ENGINE, join(NODE, PROTOBUF, VERTX, M + "storage..", M + "base..")),
          Row.never(M + "storage..", join(NODE, PROTOBUF, VERTX, M + "base..")),
          Row.never(M + "storage.memory..", M + "storage.lmdb..", M + "storage.rocksdb.."),
          Row.never(M + "storage.lmdb..", M + "storage.memory..", M + "storage.rocksdb.."),
          Row.never(M + "storage.rocksdb..", M + "storage.lmdb..", M + "storage.memory.."),
          // The benchmark treats Mooring and other servers alike.
          Row.never(M + "bench..", NODE),
          // The checks judge recorded calls, whatever server answered them.
          Row.only(
              M + "check..",
              "java..",
              PROTOBUF,
              M + "api.mvccpb..",
              M + "check..",
              "org.jspecify.."),
          Row.only(M + "raft.core..", "java..", M + "base..", M + "raft.core..", "org.jspecify.."),
          Row.never(
              M + "raft.core..",
              "java.io..",
              "java.nio.channels..",
              "java.nio.file..",
              "java.net..",
              "java.time..",
              "java.util.concurrent..",
              "java.lang.Thread",
              "java.util.Random"),
          Row.never(
              M + "raft",
              M + "net.grpc..",
              M + "net.http..",
              M + "service..",
              M + "machine.mvcc..",
              M + "machine.lease..",
              M + "machine.auth..",
              M + "machine.cluster.."),
          Row.never(M + "log..", join(CLIENT_SIDE, M + "machine..")),
          // The machine package handles our command messages, but its mvcc package uses only etcd's
          // request messages. Ranges, compares and transactions are such requests, and messages of
          // our own would have to repeat their fields and be kept in step with them.
          Row.never(M + "machine.mvcc..", M + "api.internalpb.."),
          Row.never(
              M + "machine..",
              join(
                  CLIENT_SIDE,
                  VERTX,
                  M + "raft..",
                  M + "eventloop..",
                  M + "apply..",
                  "java.time..",
                  "java.util.Random",
                  "java.util.concurrent.ThreadLocalRandom",
                  "java.security.SecureRandom")),
          Row.never(M + "apply..", CLIENT_SIDE),
          Row.never(M + "watch..", M + "raft..", M + "net.grpc..", M + "net.http.."),
          // Lease expiry may use the View's table, a persistent tree from which it loads leases.
          Row.never(
              M + "lease..",
              join(READING, M + "machine.mvcc..", M + "net.grpc..", M + "net.http..")),
          Row.never(
              M + "background..",
              join(READING, M + "machine.mvcc..", M + "net.grpc..", M + "net.http..")),
          // Services report the engine's statistics; only the read and apply packages read its
          // data.
          Row.never(M + "service..", join(READING, "io.vertx.core.http..", "io.vertx.core.net..")),
          Row.never(M + "auth..", join(READING, CLIENT_SIDE)),
          Row.never(M + "read..", join(CLIENT_SIDE, M + "raft..", M + "backup..")),
          Row.never(M + "backup..", join(CLIENT_SIDE, M + "raft..", M + "apply..")),
          Row.never(M + "net.grpc..", M + "net.gateway..", M + "raft..", M + "machine..", ENGINE),
          Row.never(M + "net.gateway..", M + "net.http..", M + "raft..", M + "machine..", ENGINE),
          Row.only(
              M + "net.http2..",
              "java..",
              "io.netty..",
              "it.unimi..",
              "org.slf4j..",
              "org.jspecify..",
              M + "base..",
              M + "net.http2.."),
          Row.never(M + "net.http..", M + "raft..", M + "machine..", ENGINE),
          Row.never(M + "peer..", join(CLIENT_SIDE, M + "machine..", M + "apply..", ENGINE)),
          Row.never(
              M + "snapshot..",
              join(
                  CLIENT_SIDE,
                  M + "background..",
                  M + "lease..",
                  M + "watch..",
                  M + "read..",
                  M + "member..")),
          Row.only(
              M + "backup.bolt..", "java..", M + "base..", M + "backup.bolt..", "org.jspecify.."),
          Row.never(
              M + "net.dial..",
              join(CLIENT_SIDE, M + "net.client..", M + "peer..", M + "member..")),
          Row.never(M + "net.tls..", ABOVE_LOOP),
          Row.never(M + "eventloop..", ABOVE_LOOP),
          Row.never(M + "api.error..", join(ABOVE_LOOP, M + "eventloop..")),
          Row.never(M + "base..", join(ABOVE_LOOP, M + "eventloop..", M + "api.error..")));

  /**
   * Internal parts of Vert.x, which only the packages below and {@code *Verticle} classes may use.
   */
  private static final List<String> VERTX_INSIDE =
      List.of(
          "io.vertx.core.Vertx",
          "io.vertx.core.Context",
          "io.vertx.core.http..",
          "io.vertx.core.net..",
          "io.vertx.core.internal..",
          "io.vertx.ext.web..",
          "io.vertx.grpc..");

  private static final List<String> VERTX_INSIDE_ALLOWED =
      List.of(
          M + "net.dial..",
          M + "eventloop..",
          M + "net.gateway..",
          M + "net.grpc..",
          M + "net.http..",
          M + "peer..",
          M + "member..",
          M + "net.client..",
          M + "cli..",
          M + "metrics..",
          M + "net.tls..",
          M + "bench..");

  /** What simulates and checks the program, which only the packages below may use. */
  private static final List<String> SIMULATOR =
      List.of(M + "sim..", M + "check..", M + "api.storage.ordered.HeapStore");

  private static final List<String> SIMULATOR_ALLOWED =
      List.of(M + "sim..", M + "check..", M + "api.storage.ordered.HeapStore", M + "server.Main");

  private ImportRules() {}

  /** Returns the violations of the rules, one line for each pair of classes. */
  static Set<String> violations(Iterable<JavaClass> classes, List<Row> table) {
    Set<String> faults = new TreeSet<>();
    for (JavaClass from : classes) {
      for (Dependency dependency : from.getDirectDependenciesFromSelf()) {
        JavaClass to = dependency.getTargetClass().getBaseComponentType();
        if (to.isPrimitive()) {
          continue;
        }
        for (Row row : table) {
          if (matches(row.scope(), from) && forbidden(row, to)) {
            faults.add(from.getName() + " must not know " + to.getName());
          }
        }
        if (matchesAny(SIMULATOR, to) && !matchesAny(SIMULATOR_ALLOWED, from)) {
          faults.add(from.getName() + " must not know " + to.getName());
        }
        if (matchesAny(VERTX_INSIDE, to)
            && !matchesAny(VERTX_INSIDE_ALLOWED, from)
            && !topLevel(from).endsWith("Verticle")) {
          faults.add(from.getName() + " must not know " + to.getName());
        }
      }
    }
    return faults;
  }

  private static boolean forbidden(Row row, JavaClass to) {
    if (!row.only().isEmpty() && !matchesAny(row.only(), to)) {
      return true;
    }
    return matchesAny(row.never(), to) && !matches(row.scope(), to);
  }

  private static boolean matchesAny(List<String> patterns, JavaClass one) {
    for (String pattern : patterns) {
      if (matches(pattern, one)) {
        return true;
      }
    }
    return false;
  }

  private static boolean matches(String pattern, JavaClass one) {
    if (pattern.endsWith("..")) {
      String prefix = pattern.substring(0, pattern.length() - 2);
      return one.getPackageName().equals(prefix) || one.getPackageName().startsWith(prefix + ".");
    }
    return one.getPackageName().equals(pattern) || topLevel(one).equals(pattern);
  }

  private static String topLevel(JavaClass one) {
    String name = one.getName();
    int dollar = name.indexOf('$');
    return dollar < 0 ? name : name.substring(0, dollar);
  }

  private static String[] join(String[] many, String... more) {
    String[] all = java.util.Arrays.copyOf(many, many.length + more.length);
    System.arraycopy(more, 0, all, many.length, more.length);
    return all;
  }
}

package io.mooring.tidy;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Guarantees about dependencies that the layers of {@link ImportRules} cannot express. They are
 * checked in the compiled classes, which also show what a source uses without naming it.
 */
final class ClassRules {

  /**
   * One guarantee. Each list has names of classes or packages, separated by spaces; {@code a..} is
   * a package with its subpackages, and a leading dot stands for {@code io.mooring.}.
   *
   * @param users the classes that the rule is about
   * @param exempt those of them that it is not about
   * @param used what they must not use
   * @param allowed the exceptions from that
   */
  record Rule(String guarantee, String users, String exempt, String used, String allowed) {

    static Rule never(String guarantee, String users, String used) {
      return new Rule(guarantee, users, "", used, "");
    }

    static Rule only(String guarantee, String users, String allowed) {
      return new Rule(guarantee, users, "", ALL, users + " java.. org.jspecify.. " + allowed);
    }

    static Rule reserved(String guarantee, String used, String owners) {
      return new Rule(guarantee, ALL, owners, used, "");
    }
  }

  private static final String ALL = "*";

  private static final String CLOCKS_AND_CHANCE =
      "java.time.. java.util.Random java.util.concurrent.ThreadLocalRandom"
          + " java.security.SecureRandom";

  static final List<Rule> RULES =
      List.of(
          Rule.never(
              "no reader of a format creates objects of any class, or reads other files",
              ALL,
              "java.io.ObjectInputStream java.beans.XMLDecoder"
                  + " com.fasterxml.jackson.databind.. com.google.gson.."),
          Rule.reserved("XML is read without entities", "javax.xml..", ".dialect.eureka.XmlReader"),
          Rule.only("consensus is plain Java", ".raft.core .api.util.ReplicaIds", ".base"),
          Rule.never(
              "consensus is deterministic",
              ".raft.core",
              CLOCKS_AND_CHANCE
                  + " java.io.. java.nio.channels.. java.nio.file.. java.net.."
                  + " java.util.concurrent.. java.lang.Thread"),
          Rule.never(
              "the state machine is deterministic",
              ".machine..",
              CLOCKS_AND_CHANCE + " io.vertx.. .eventloop .net.. .log .peer .raft.."),
          // Ranges, compares and transactions are etcd's request messages. Messages of our own
          // would have to repeat their fields and be kept in step with them.
          Rule.never("keys are changed by etcd's messages", ".machine.mvcc", ".api.internalpb"),
          Rule.reserved(
              "stored keys are read only where a thread may wait for the disk",
              ".api.storage.Snapshot .api.storage.WriteBatch .api.storage.VersionReader"
                  + " .api.storage.VersionCursor .api.storage.ChangeCursor"
                  + " .api.storage.TableCursor",
              ".api.storage.. .storage.. .machine.. .apply.. .read .admission .watch .snapshot"
                  + " .background.HistorySizes .quota"
                  + " .backup .verify .catalogue.Reloader .member.. .sim.."
                  // The first runs on reader threads, the second before a member starts.
                  + " .catalogue.Dependents .raft.LogPreview"
                  // They read through ReadableKeys, which exists on reader threads only.
                  + " .console.ReadableKeys .console.KeyTree .console.KeySearch .console.KeyHistory"
                  + " .console.KeyUsage .console.LeasedKeys .console.LockQueues"),
          Rule.never(
              "an engine needs neither protobuf nor Vert.x",
              ".api.storage.. .storage..",
              "com.google.protobuf.. io.vertx.."),
          new Rule(
              "the client's machinery knows nothing of its API but the exception",
              ".client.internal",
              ".client.internal.Internals",
              ".client",
              ".client.MooringException"),
          Rule.never("the client needs no back door", ".client", ".client.internal.Internals"),
          Rule.only(
              "the checks judge recorded calls, whatever server answered them",
              ".check",
              "com.google.protobuf.. .api.mvccpb"),
          new Rule(
              "what the simulator runs has no sockets, and no loop but a Loop",
              ".raft.. .log .apply.. .read .watch .lease .snapshot .background .backup.. .service.."
                  + " .diagnostics .catalogue.control .auth .store .sim.. .simulated",
              ".raft.RaftVerticle .lease.LeaseVerticle",
              "io.vertx.core.Vertx io.vertx.core.Context io.vertx.core.http.. io.vertx.core.net.."
                  + " io.vertx.ext.web.. io.vertx.grpc..",
              ""),
          Rule.reserved(
              "a member never runs on a simulated store",
              ".api.storage.ordered.HeapStore",
              ".api.storage.ordered.HeapStore .sim.."));

  private ClassRules() {}

  /** Returns the violations of the rules, one line for each pair of classes. */
  static Set<String> violations(Iterable<JavaClass> classes, List<Rule> rules) {
    Set<String> faults = new TreeSet<>();
    for (Rule rule : rules) {
      List<String> users = names(rule.users());
      List<String> exempt = names(rule.exempt());
      List<String> used = names(rule.used());
      List<String> allowed = names(rule.allowed());
      for (JavaClass from : classes) {
        if (!matches(users, from) || matches(exempt, from)) {
          continue;
        }
        for (Dependency dependency : from.getDirectDependenciesFromSelf()) {
          JavaClass to = dependency.getTargetClass().getBaseComponentType();
          if (!to.isPrimitive() && matches(used, to) && !matches(allowed, to)) {
            faults.add(from.getName() + " uses " + to.getName() + ", but " + rule.guarantee());
          }
        }
      }
    }
    return faults;
  }

  private static List<String> names(String list) {
    return list.isEmpty()
        ? List.of()
        : List.of(list.replaceAll("(^| )\\.", "$1io.mooring.").split(" "));
  }

  private static boolean matches(List<String> names, JavaClass one) {
    int dollar = one.getName().indexOf('$');
    String topLevel = dollar < 0 ? one.getName() : one.getName().substring(0, dollar);
    for (String name : names) {
      if (name.equals(ALL)
          || name.equals(topLevel)
          || ImportRules.covers(name, one.getPackageName())) {
        return true;
      }
    }
    return false;
  }
}

package io.mooring.tidy;

import io.mooring.testing.Sources;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The tables of rules in docs/reference/guarantees.md, docs/internals/invariants.md and
 * testing/README.md, and where the sources prove each of them. Tests name rules by {@code @Covers};
 * an assertion that runs in production names them in parentheses at the end of its message.
 *
 * <pre>
 *   | R4 | A leader never overwrites its own log. |
 *   | C12 | Runs meet the combinations ... *Unproven:* rare ones are only counted. |
 * </pre>
 */
final class Invariants {

  /** Marks a rule without a proof; the reason follows it. */
  private static final Pattern UNPROVEN = Pattern.compile("\\*Unproven:\\* \\S");

  private static final String ID = "[PRSMLWJCFBOXG][0-9]{1,2}";
  private static final Pattern ROW = Pattern.compile("\\| (" + ID + ") \\| (.+) \\|");
  private static final Pattern COVERS =
      Pattern.compile(
          "@Covers\\(\\s*(?:value\\s*=\\s*)?\\{?((?:\\s*\"[^\"]*\"\\s*,?)+)\\}?\\s*\\)");
  private static final Pattern CHECK =
      Pattern.compile("Check\\.(?:that|present)\\([^;]*?\\(((?:" + ID + "(?:, )?)+)\\)\"");
  private static final Pattern ONE_ID = Pattern.compile(ID);

  private Invariants() {}

  /** Returns the text of each rule, by its id. */
  static Map<String, String> rules(String document) {
    Map<String, String> rules = new TreeMap<>();
    for (String line : document.lines().toList()) {
      Matcher row = ROW.matcher(line);
      if (row.matches() && rules.put(row.group(1), row.group(2)) != null) {
        throw new IllegalArgumentException(row.group(1) + " has two rows");
      }
    }
    return rules;
  }

  /** Returns the rules that have neither a proof nor a reason for having none. */
  static List<String> unproven(String document, Set<String> proven) {
    return rules(document).entrySet().stream()
        .filter(rule -> !proven.contains(rule.getKey()) && !hasReason(rule.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the rules that have a proof, but are still marked as unproven. */
  static List<String> wronglyMarked(String document, Set<String> proven) {
    return rules(document).entrySet().stream()
        .filter(rule -> proven.contains(rule.getKey()) && hasReason(rule.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private static boolean hasReason(String rule) {
    return UNPROVEN.matcher(rule).find();
  }

  /** Returns the classes that prove each rule: assertions, and the tests that CI runs. */
  static Map<String, TreeSet<String>> proofs() {
    Map<String, TreeSet<String>> proofs = new TreeMap<>();
    for (Path file : Sources.javaFiles()) {
      String name = file.getFileName().toString().replace(".java", "");
      if (!SourceRules.isTestCode(Sources.name(file))) {
        collect(CHECK, Sources.read(file), name + " (assertion)", proofs);
      } else if (Tiers.isCollected(file)) {
        collect(COVERS, Sources.read(file), name, proofs);
      }
    }
    return proofs;
  }

  /** Adds the rules that a test's source text proves. */
  static void addTest(String text, String name, Map<String, TreeSet<String>> proofs) {
    collect(COVERS, text, name, proofs);
  }

  /** Adds the rules that the assertions in a main source text prove. */
  static void addMain(String text, String name, Map<String, TreeSet<String>> proofs) {
    collect(CHECK, text, name, proofs);
  }

  private static void collect(
      Pattern pattern, String text, String name, Map<String, TreeSet<String>> proofs) {
    Matcher matcher = pattern.matcher(text);
    while (matcher.find()) {
      Matcher id = ONE_ID.matcher(matcher.group(1));
      while (id.find()) {
        proofs.computeIfAbsent(id.group(), key -> new TreeSet<>()).add(name);
      }
    }
  }
}

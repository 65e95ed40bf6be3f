package io.mooring.sim.mutant;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;

/**
 * Measures after how many seeds the simulator finds each planted bug. Arguments: how often each bug
 * is looked for, each time from other seeds, and the names of the bugs, or none for all.
 */
public final class MutantReport {

  private static final int MOST_SEEDS = Integer.getInteger("sim.seeds", 500);

  private MutantReport() {}

  /** Prints one line for each bug. */
  public static void main(String[] arguments) throws Exception {
    Configurator.setRootLevel(Level.OFF);
    int rounds = arguments.length == 0 ? 5 : Integer.parseInt(arguments[0]);
    List<String> names =
        List.of(arguments).subList(Math.min(1, arguments.length), arguments.length);
    for (Mutant mutant : Mutant.values()) {
      if (names.isEmpty() || names.contains(mutant.name())) {
        System.out.println(line(mutant, rounds));
      }
    }
  }

  private static String line(Mutant mutant, int rounds)
      throws IOException, ReflectiveOperationException {
    Path directory = Files.createTempDirectory("mutant");
    List<Integer> runs = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    try (MutatedProgram program = MutatedProgram.of(mutant, directory)) {
      for (int i = 0; i < rounds; i++) {
        MutatedProgram.Verdict verdict = program.simulate(1 + 1_000L * i, MOST_SEEDS);
        runs.add(verdict.runs() == 0 ? Integer.MAX_VALUE : verdict.runs());
        problems.add(verdict.problem());
      }
    }
    List<Integer> sorted = runs.stream().sorted().toList();
    return "| %s | %s | %s | %s | %s | %s"
        .formatted(
            mutant,
            mutant.description,
            sorted.get(rounds / 2),
            sorted.get(rounds - 1),
            runs,
            problems.stream().map(each -> each.substring(0, Math.min(70, each.length()))).toList());
  }
}

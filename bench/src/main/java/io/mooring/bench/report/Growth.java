package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The results of one workload for several values of an option, such as the number of keys.
 *
 * @param option the option's name, without the leading dashes
 * @param steps its values
 * @param sections the results, one for each value
 */
public record Growth(String option, List<Integer> steps, List<Section> sections) {

  /** Returns a heading such as {@code put by keys}. */
  public String title() {
    return Labels.of(sections.get(0).name()) + " by " + option;
  }

  /** Describes what was measured. */
  public String description() {
    return "Each step uses new members. First step: " + sections.get(0).description();
  }

  /**
   * Returns the curves by metric title. Each curve has one metric per step, titled with that step's
   * option value.
   */
  public Map<String, List<Metric>> curves() {
    Map<String, List<Metric>> curves = new LinkedHashMap<>();
    for (int i = 0; i < steps.size(); i++) {
      for (Metric metric : sections.get(i).metrics()) {
        curves
            .computeIfAbsent(metric.title, title -> new ArrayList<>())
            .add(metric.withTitle(Text.format("%,d", steps.get(i))));
      }
    }
    return curves;
  }

  /** Returns the warnings of all steps. */
  public List<String> warnings() {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < steps.size(); i++) {
      for (String warning : sections.get(i).warnings()) {
        all.add("With --%s %s: %s".formatted(option, steps.get(i), warning));
      }
    }
    return all;
  }
}

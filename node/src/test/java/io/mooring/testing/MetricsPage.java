package io.mooring.testing;

import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** A parsed metrics page. */
public final class MetricsPage {

  private final Map<String, String> types = new TreeMap<>();
  private final Map<String, Double> values = new TreeMap<>();

  private MetricsPage(String text) {
    for (String line : text.split("\n", -1)) {
      if (line.startsWith("# TYPE ")) {
        String[] words = line.split(" ", -1);
        types.put(words[2], words[3]);
      } else if (!line.startsWith("#") && !line.isBlank()) {
        int space = line.lastIndexOf(' ');
        Double value = Double.valueOf(line.substring(space + 1));
        if (values.put(line.substring(0, space), value) != null) {
          throw new AssertionError("duplicate series: " + line);
        }
      }
    }
  }

  /** Fetches the page of a server. */
  public static MetricsPage of(int port) {
    return new MetricsPage(get(port, "/metrics"));
  }

  /** Returns the body at a path, whatever the HTTP status is. */
  public static String get(int port, String path) {
    return new JsonClient(port).get(path).body();
  }

  /** Returns the type of each family by its name. */
  public Map<String, String> types() {
    return types;
  }

  /** Returns the sum of all samples of a family; for a histogram, the number of its values. */
  public double total(String family) {
    String name = "histogram".equals(types.get(family)) ? family + "_count" : family;
    double total = 0;
    for (Map.Entry<String, Double> sample : values.entrySet()) {
      if (sample.getKey().equals(name) || sample.getKey().startsWith(name + "{")) {
        total += sample.getValue();
      }
    }
    return total;
  }

  /** Returns the value of one series, exactly as the page prints it. */
  public double value(String series) {
    Double value = values.get(series);
    if (value == null) {
      throw new AssertionError("no series " + series);
    }
    return value;
  }

  /** Returns whether the page contains a series. */
  boolean has(String series) {
    return values.containsKey(series);
  }

  /** Returns the upper bounds of a histogram's buckets. */
  public SortedSet<Double> bounds(String family) {
    SortedSet<Double> bounds = new TreeSet<>();
    for (String series : values.keySet()) {
      if (series.startsWith(family + "_bucket{")) {
        int from = series.indexOf("le=\"") + 4;
        String bound = series.substring(from, series.indexOf('"', from));
        bounds.add("+Inf".equals(bound) ? Double.POSITIVE_INFINITY : Double.parseDouble(bound));
      }
    }
    return bounds;
  }

  /** Returns the names of the families whose samples did not grow between two pages. */
  public static List<String> still(
      Iterable<String> families, MetricsPage before, MetricsPage after) {
    List<String> still = new java.util.ArrayList<>();
    for (String family : families) {
      if (after.total(family) <= before.total(family)) {
        still.add(family);
      }
    }
    return still;
  }
}

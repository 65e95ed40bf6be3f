package io.mooring.cli.command;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Rows of text in aligned columns. */
public final class TextTable {

  private static final int GAP = 2;

  private final List<List<String>> rows = new ArrayList<>();

  /** Creates a table with the given column titles. */
  public TextTable(String... titles) {
    rows.add(List.of(titles));
  }

  /** Adds a row. Empty cells and missing trailing cells are shown as a dash. */
  public void add(List<String> cells) {
    addEscaped(cells.stream().map(SafeText::of).toList());
  }

  /** Like {@link #add}, for cells that are already safe to print, such as escaped binary keys. */
  public void addEscaped(List<String> cells) {
    List<String> row = new ArrayList<>();
    for (int at = 0; at < rows.get(0).size(); at++) {
      boolean empty = at >= cells.size() || cells.get(at).isEmpty();
      row.add(empty ? "-" : cells.get(at));
    }
    rows.add(row);
  }

  /** Returns the formatted table. Every line ends with a newline. */
  @Override
  public String toString() {
    int[] widths = new int[rows.get(0).size()];
    for (List<String> row : rows) {
      Arrays.setAll(widths, at -> Math.max(widths[at], row.get(at).length()));
    }
    StringBuilder out = new StringBuilder();
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int at = 0; at < widths.length; at++) {
        line.append(row.get(at)).append(" ".repeat(widths[at] - row.get(at).length() + GAP));
      }
      out.append(line.toString().stripTrailing()).append('\n');
    }
    return out.toString();
  }
}

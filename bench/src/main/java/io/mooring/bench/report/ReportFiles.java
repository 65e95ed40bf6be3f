package io.mooring.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Writes a report to its files, each whole or not at all. */
public final class ReportFiles {

  private ReportFiles() {}

  /**
   * Writes the page with its JSON beside it.
   *
   * @param chosen the file of the page; null for one that is named after the time
   * @param markdown a further file for the page as Markdown, or null
   * @return the file of the page
   */
  public static Path write(Report report, @Nullable Path chosen, @Nullable Path markdown)
      throws IOException {
    String stamp = report.finished().replaceAll("[^0-9]", "");
    Path page = chosen == null ? Path.of("mooring-bench-" + stamp + ".html") : chosen;
    String name = String.valueOf(page.getFileName());
    write(page, HtmlReport.of(report));
    write(page.resolveSibling(name.replaceFirst("\\.html?$", "") + ".json"), JsonReport.of(report));
    if (markdown != null) {
      write(markdown, MarkdownReport.of(report));
    }
    return page;
  }

  private static void write(Path file, String text) throws IOException {
    try {
      Files.writeString(file, text);
    } catch (IOException e) {
      // For example on a full disk. A device such as /dev/full stays.
      if (Files.isRegularFile(file)) {
        Files.delete(file);
      }
      throw new IOException("cannot write " + file + ": " + e.getMessage(), e);
    }
  }
}

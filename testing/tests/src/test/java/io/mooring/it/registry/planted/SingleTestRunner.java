package io.mooring.it.registry.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs one test method in a JVM of its own. */
public final class SingleTestRunner {

  private SingleTestRunner() {}

  /**
   * Runs the test.
   *
   * @param arguments the method as {@code CLASS#NAME}, and a file for its failures, which is empty
   *     if it passes
   */
  public static void main(String[] arguments) throws IOException {
    SummaryGeneratingListener summary = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectMethod(arguments[0]))
                .build(),
            summary);
    Files.writeString(
        Path.of(arguments[1]),
        summary.getSummary().getFailures().stream()
            .map(failure -> failure.getException().toString())
            .collect(Collectors.joining("\n")));
    System.exit(0); // a failed test may have left threads
  }
}

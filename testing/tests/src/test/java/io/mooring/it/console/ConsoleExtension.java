package io.mooring.it.console;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives tests a {@link Browser} and a {@link ConsoleCluster} of three members without users as
 * parameters. All tests of a JVM share both, so each has keys of its own, and starts a cluster of
 * its own to kill members or add users. Any error in the browser's console fails the test.
 */
final class ConsoleExtension implements BeforeAllCallback, AfterEachCallback, ParameterResolver {

  @Override
  public void beforeAll(ExtensionContext context) {
    browser(context); // skips without Chromium, before a cluster starts
  }

  @Override
  public void afterEach(ExtensionContext context) {
    browser(context).endTest();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == Browser.class || type == ConsoleCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Browser.class
        ? browser(context)
        : shared(context).computeIfAbsent("cluster", key -> ConsoleCluster.start(3));
  }

  private static Browser browser(ExtensionContext context) {
    Browser.Programs programs = Browser.Programs.find();
    return shared(context).computeIfAbsent("browser", key -> new Browser(programs), Browser.class);
  }

  /** JUnit closes what is in this store after the last test. */
  private static ExtensionContext.Store shared(ExtensionContext context) {
    return context.getRoot().getStore(ExtensionContext.Namespace.create(ConsoleExtension.class));
  }
}

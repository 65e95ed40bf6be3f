package io.mooring.cli.command;

import io.mooring.catalogue.Namespace;
import picocli.CommandLine.Option;

/** The namespace of the registry that a command concerns. A mixin of picocli. */
public final class NamespaceOption {

  @Option(
      names = {"-n", "--namespace"},
      order = 9,
      paramLabel = "NAME",
      description = "the namespace of the registry [default]")
  private String name = Namespace.DEFAULT.name();

  /** Returns the namespace; throws a {@link UsageException} for a malformed name. */
  public Namespace get() {
    return Values.namespace(name);
  }
}

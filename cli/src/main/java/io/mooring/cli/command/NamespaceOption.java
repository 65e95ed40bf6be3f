package io.mooring.cli.command;

import io.mooring.catalogue.Namespace;
import io.mooring.client.Bytes;
import io.mooring.client.KeyRange;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin that selects the namespace of a command's services or keys. */
public final class NamespaceOption {

  private static final Bytes SLASH = Bytes.of("/");

  @Option(
      names = {"-n", "--namespace"},
      order = 9,
      paramLabel = "NAME",
      description = "Namespace to use; its keys are under /namespaces/NAME (default: default)")
  private @Nullable String name;

  /** Returns the namespace, or throws {@link UsageException} if its name is invalid. */
  public Namespace get() {
    return name == null ? Namespace.DEFAULT : OptionValues.namespace(name);
  }

  /** Maps a namespace-relative key to its stored key, or throws {@link UsageException}. */
  public Bytes key(String key) {
    Bytes bytes = OptionValues.bytes("KEY", key);
    if (key.isEmpty()) {
      throw UsageException.invalid("the key is empty");
    }
    return range(KeyRange.key(bytes)).start();
  }

  /**
   * Maps a namespace-relative range to its stored range, or throws {@link UsageException}. If the
   * option is set, the result never includes keys of another namespace.
   */
  public KeyRange range(KeyRange requested) {
    if (name == null) {
      return requested;
    }
    if (get().isDefault()) {
      KeyRange otherNamespaces = KeyRange.prefix(Namespace.DIRECTORY);
      if (requested.contains(otherNamespaces.start())
          || otherNamespaces.contains(requested.start())) {
        throw UsageException.invalid(
            "namespace", name, "keys under " + Namespace.DIRECTORY + " belong to other namespaces");
      }
      return requested;
    }
    Bytes root = Bytes.of(get().root());
    KeyRange namespaceRange = KeyRange.prefix(root.concat(SLASH));
    if (requested.equals(KeyRange.all())) {
      return namespaceRange;
    }
    if (!requested.start().startsWith(SLASH)) {
      throw UsageException.invalid(
          "KEY", requested.start().toString(), "must begin with a slash in a namespace");
    }
    Bytes start = root.concat(requested.start());
    if (requested.end().size() == 0) {
      return KeyRange.key(start);
    }
    // A range end without a leading slash sorts after all of the namespace's keys.
    return KeyRange.between(
        start,
        requested.end().startsWith(SLASH) ? root.concat(requested.end()) : namespaceRange.end());
  }
}

package io.mooring.api.storage;

/**
 * Checks a store's files for corruption that reads would miss or crash on, such as a bad checksum
 * in a block that is cached, or a bad page that native code follows without validating it. A member
 * calls {@link #step} until it returns false, from one thread at a time and with pauses between
 * calls.
 *
 * <p>A member may abandon a check at any time, so the check must not keep a file or transaction
 * open between steps.
 */
@FunctionalInterface
public interface FileCheck {

  /** A no-op check, for an engine that has nothing to check. */
  FileCheck NONE = () -> false;

  /**
   * Checks the next part, ideally within a few milliseconds. Blocks.
   *
   * @return whether there is more to check
   * @throws EngineException of kind {@code CORRUPT} only if corruption is certain, because the
   *     member then abandons the store. The engine does not need to report it to its listener
   */
  boolean step();
}

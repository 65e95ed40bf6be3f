package io.mooring.api.storage;

/**
 * Checks the files of a store for damage that reads would miss, or that would crash them: a wrong
 * checksum of a block that is cached, or a page that native code follows without a check. A member
 * calls {@link #step} until it returns false, with pauses in between, on one thread at a time.
 *
 * <p>A member may drop a check at any time, so it must hold no file or transaction between steps.
 */
@FunctionalInterface
public interface FileCheck {

  /** The check of an engine that has nothing to check. */
  FileCheck NONE = () -> false;

  /**
   * Checks the next part, if possible within a few milliseconds. Blocks.
   *
   * @return whether there is more to check
   * @throws EngineException of kind {@code CORRUPT} only as a proof of damage, since the member
   *     then gives up this store. The engine need not report it to its listener
   */
  boolean step();
}

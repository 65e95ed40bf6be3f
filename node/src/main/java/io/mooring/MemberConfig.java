package io.mooring;

import io.mooring.base.Resources;
import io.mooring.config.EmbeddedSettings;
import io.mooring.member.EmbeddedMember;

/**
 * A member's validated settings, created by {@link MemberBuilder#build}. The same config can start
 * any number of members one after another, for example to restart a member. Immutable and
 * thread-safe.
 */
public final class MemberConfig {

  private final MemberBuilder builder;
  private final EmbeddedSettings settings;
  private final Resources resources;

  /** Takes ownership of the builder, which must not be shared. */
  MemberConfig(MemberBuilder builder, EmbeddedSettings settings, Resources resources) {
    this.builder = builder;
    this.settings = settings;
    this.resources = resources;
  }

  /**
   * Returns a setting's configured value, or its default if it was not set. Port 0 is not yet
   * resolved here; see {@link MooringMember#setting}.
   *
   * @param flag the name of a server flag without leading dashes, such as {@code max-txn-ops}
   * @return the value as text, or an empty string if the flag is not set and has no default
   * @throws IllegalArgumentException if there is no such flag
   */
  public String setting(String flag) {
    return settings.value(MemberBuilder.checkName(flag));
  }

  /**
   * Returns the {@linkplain MemberBuilder#memoryBudget memory budget}.
   *
   * @return the budget in bytes
   */
  public long memoryBudget() {
    return resources.heapBytes();
  }

  /**
   * Returns the number of {@linkplain MemberBuilder#eventLoops client event loops}.
   *
   * @return at least 1
   */
  public int eventLoops() {
    return resources.processors();
  }

  /**
   * Returns a builder for a modified copy of these settings.
   *
   * @return a new builder with everything that was set on the builder that created this config
   */
  public MemberBuilder toBuilder() {
    return builder.copy();
  }

  boolean hasFatalErrorHandler() {
    return builder.hasFatalErrorHandler();
  }

  EmbeddedMember newMember() {
    return new EmbeddedMember(settings, resources, builder.listener());
  }

  /** Returns a description with only the member's name, because some settings are secrets. */
  @Override
  public String toString() {
    return "MemberConfig[" + settings.config().name() + "]";
  }
}

package io.mooring;

import io.mooring.base.Resources;
import io.mooring.config.EmbeddedSettings;
import io.mooring.member.EmbeddedMember;

/**
 * The checked settings of a member, made by {@link MemberBuilder#build}. Any number of members may
 * start from it one after another, for example to restart one. Immutable; any thread.
 */
public final class MemberConfig {

  private final MemberBuilder given;
  private final EmbeddedSettings settings;
  private final Resources resources;

  /** Takes a builder that nobody else has. */
  MemberConfig(MemberBuilder given, EmbeddedSettings settings, Resources resources) {
    this.given = given;
    this.settings = settings;
    this.resources = resources;
  }

  /**
   * Returns the value of a setting as it was given, or else its default. A port 0 is still 0 here;
   * see {@link MooringMember#setting}.
   *
   * @param flag the name of one of the server's flags, without dashes, such as {@code max-txn-ops}
   * @return the value as text; empty for a flag that is not set and has no default
   * @throws IllegalArgumentException if there is no such flag
   */
  public String setting(String flag) {
    return settings.value(MemberBuilder.checkName(flag));
  }

  /**
   * Returns the {@linkplain MemberBuilder#memoryBudget memory budget}.
   *
   * @return bytes
   */
  public long memoryBudget() {
    return resources.heapBytes();
  }

  /**
   * Returns the number of {@linkplain MemberBuilder#eventLoops event loops for clients}.
   *
   * @return 1 or more
   */
  public int eventLoops() {
    return resources.processors();
  }

  /**
   * Returns a builder for a variation of these settings.
   *
   * @return a new builder with all that was given to the one that made this config
   */
  public MemberBuilder toBuilder() {
    return given.copy();
  }

  boolean handlesFaults() {
    return given.handlesFaults();
  }

  EmbeddedMember newMember() {
    return new EmbeddedMember(settings, resources, given.listener());
  }

  /** Names the member, and none of its settings: some are secrets. */
  @Override
  public String toString() {
    return "MemberConfig[" + settings.config().name() + "]";
  }
}

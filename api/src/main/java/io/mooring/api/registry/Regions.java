package io.mooring.api.registry;

import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Region names, and the rule that keeps calls in their region. The client and the members share
 * both.
 *
 * <p>The empty name means no region. Such a caller uses every instance, and such an instance is
 * local to every caller.
 */
public final class Regions {

  /** The metadata key that holds an instance's region. */
  public static final String METADATA_KEY = "region";

  /** Takes the place of a datacenter in a DNS name or Consul query, to ask for every region. */
  public static final String ALL_DATACENTER = "all-regions";

  /** Completes an error message that starts with the name of the setting. */
  public static final String NAME_RULE =
      "must be 1 to 63 lowercase letters, digits or hyphens, and must not start or end with a"
          + " hyphen";

  private Regions() {}

  /** Returns whether {@code text} can name a region. Like a namespace, it must be a DNS label. */
  public static boolean isValidName(String text) {
    return NamespaceKeys.isValidName(text);
  }

  /**
   * Returns the instances that a caller should use: those in its own region, or all of them if it
   * has none there.
   *
   * @param up the instances that can take calls; returned as is if none is left out
   */
  public static <T> List<T> choose(
      List<T> up, String callerRegion, Function<? super T, String> regionOf) {
    return choose(up, any -> true, callerRegion, regionOf);
  }

  /**
   * Like the other overload, for a list that also shows instances that are not up. Returns the
   * local instances in any status if one of them is up, and otherwise all instances.
   */
  public static <T> List<T> choose(
      List<T> all,
      Predicate<? super T> isUp,
      String callerRegion,
      Function<? super T, String> regionOf) {
    if (callerRegion.isEmpty()) {
      return all;
    }
    List<T> local = all.stream().filter(it -> isLocal(regionOf.apply(it), callerRegion)).toList();
    return local.size() < all.size() && local.stream().anyMatch(isUp) ? local : all;
  }

  /** Returns whether an instance in {@code region} is local to a caller that has a region. */
  public static boolean isLocal(String region, String callerRegion) {
    return region.isEmpty() || region.equals(callerRegion);
  }
}

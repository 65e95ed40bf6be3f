package io.mooring.quota;

import java.util.List;

/**
 * What the layers above the store tell it about their keys.
 *
 * @param unownedPrefixes the records that members write for all namespaces. They count toward no
 *     quota, so that a full {@code default} namespace does not block them
 * @param claimingPrefixes a namespace with a key under one of these claims a share of the store.
 *     They are relative to the namespace's root
 */
public record KeyLayout(List<String> unownedPrefixes, List<String> claimingPrefixes) {

  public static final KeyLayout NONE = new KeyLayout(List.of(), List.of());
}

package io.mooring.client.internal;

/**
 * An instance as it is stored.
 *
 * @param serving whether its key is in {@link NamespaceKeys#serving}, and not on standby
 * @param json the value of that key
 */
public record InstanceValue(boolean serving, String json) {}

package io.mooring.catalogue;

import io.mooring.config.catalogue.Source;

/**
 * A key under a followed prefix whose name or value cannot be decoded.
 *
 * @param reason a short description of the problem, which never quotes the value
 */
public record SkippedKey(Source source, long modRevision, String reason) {}

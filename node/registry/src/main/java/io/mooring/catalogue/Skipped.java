package io.mooring.catalogue;

import io.mooring.config.catalogue.Source;

/**
 * A key under a followed prefix whose name or value does not decode.
 *
 * @param reason what is wrong, in a few words; it never quotes the value
 */
public record Skipped(Source source, long modRevision, String reason) {}

/**
 * The requests that prepare a JVM for serving, during JVM training and a member's warm-up. Start
 * with {@link io.mooring.cli.training.TrainingLoad}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.training;

import org.jspecify.annotations.NullMarked;

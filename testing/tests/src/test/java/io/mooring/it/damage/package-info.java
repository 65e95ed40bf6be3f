/** Trials with files that a failing disk has damaged. */
@NullMarked
package io.mooring.it.damage;

import org.jspecify.annotations.NullMarked;

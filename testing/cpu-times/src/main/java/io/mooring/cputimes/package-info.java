/** Measures the CPU time of test classes for CI. This package is internal. */
@NullMarked
package io.mooring.cputimes;

import org.jspecify.annotations.NullMarked;

/**
 * Reports on a test run beside pass and fail: published figures, and processes or files left
 * behind.
 */
@NullMarked
package io.mooring.report;

import org.jspecify.annotations.NullMarked;

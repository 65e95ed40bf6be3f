/** Members with small heaps, too much data and too many clients. */
@NullMarked
package io.mooring.it.capacity;

import org.jspecify.annotations.NullMarked;

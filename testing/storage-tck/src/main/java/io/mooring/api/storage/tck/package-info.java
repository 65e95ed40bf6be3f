/** The conformance kit for storage engines, and the simple model that it compares them with. */
package io.mooring.api.storage.tck;

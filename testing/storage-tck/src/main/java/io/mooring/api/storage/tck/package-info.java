/**
 * The conformance kit for storage engines, and the reference model against which it checks them.
 * Start with {@link io.mooring.api.storage.tck.MvccEngineTck}. An engine's tests extend that class
 * and {@link io.mooring.api.storage.tck.EngineCrashTck}.
 */
package io.mooring.api.storage.tck;

/**
 * Damaged input for everything that a stranger can reach: the ports of clients and members, tokens,
 * certificates and files. {@link io.mooring.fuzz.Fuzzer} says how to run this for longer than a
 * build does, and how to repeat a failure.
 */
package io.mooring.fuzz;

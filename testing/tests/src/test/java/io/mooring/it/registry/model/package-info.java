/**
 * The registry's model test. It knows the members only by their APIs, here called doors.
 *
 * <pre>
 *   RegistryModelIT, RandomWalk   choose the steps
 *   World                         carries out a step, and checks the guarantees after it
 *     Model                       what must be listed
 *     Door, Listing               what is listed
 *     Fleet, Operator, Locks      clients that write
 *     Follower                    clients that keep a copy of the list
 *     Faults                      the members, and their troubles
 * </pre>
 *
 * <p>Time passes in ticks of 30 s on the test kit's clock. Real time only decides how long a check
 * waits, so a slow machine changes no verdict. All of it runs on the test's thread.
 */
package io.mooring.it.registry.model;

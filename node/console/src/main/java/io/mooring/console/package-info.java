/**
 * The server side of the web console at {@code /console/}: its static files, and the routes that
 * only its pages use.
 *
 * <p>Start with {@link io.mooring.console.Console}, which adds both to the router of a client event
 * loop. The pages are ES modules in this package's resources, and run in the browser without a
 * build step. They use the JSON gateway for anything that an etcd RPC can do. The console's own
 * routes access the member's state through {@link io.mooring.service.call.AccessControl}, just as
 * an RPC does.
 *
 * <p>The pages are organized in these directories:
 *
 * <ul>
 *   <li>{@code shell}: Navigation, login, themes and connection state. {@code app.js} lists the
 *       pages.
 *   <li>{@code pages}: One element per page, with its components in a directory of the same name
 *   <li>{@code ui}, {@code css}: Shared components and styles. {@code css/base.css} defines all
 *       colors and sizes.
 *   <li>{@code lib}: Helpers for API calls, streams, links, bytes and numbers
 * </ul>
 *
 * <p>They follow these conventions:
 *
 * <ul>
 *   <li>The content security policy blocks {@code style} attributes, so bind the property instead:
 *       {@code .style=${...}}.
 *   <li>IDs and revisions are 64-bit, so keep them as strings or {@code BigInt}.
 *   <li>Send every change through {@code write} in {@code ui/write.js}. Read data with a {@code
 *       Query} from {@code lib/query.js}, and render it with {@code show} from {@code ui/stale.js}.
 *   <li>A page may open at most one stream, because browsers open only six connections to a member.
 * </ul>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.console;

import org.jspecify.annotations.NullMarked;

/**
 * What all commands share: their interface, their parser, their errors and the ways in which they
 * print. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.command;

import org.jspecify.annotations.NullMarked;

package io.mooring.catalogue;

import io.mooring.apply.DeleteCause;

/** A delete that this member has applied, as opposed to a key that a reload found missing. */
record Deletion(long revision, DeleteCause cause) {}

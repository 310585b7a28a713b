package repair

// This file contains what only version 0.11 needs. The next release can delete it, with Chain.OldMembers.

// needsUpgrade finds a repair that version 0.11 would get wrong. That version repeats all steps after a repaired job, and takes
// a successful trial for a success.
func needsUpgrade(p *planner, v *verdict) string {
	needsNewCore := v.Has(isKept) || v.Has(hasTrial)
	return textIf(needsNewCore && p.OldMembers != "", "a part of the round has succeeded, and version 0.11 cannot repair the rest (upgrade "+p.OldMembers+")")
}

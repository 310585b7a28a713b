package repair

// This file contains what only version 0.11 needs. The next release can delete it, with Chain.OldMembers.

// needsUpgrade refuses a repair that a member with version 0.11 would get wrong. That version repeats all steps after a
// repaired job, and treats a successful trial as the firing's success.
func needsUpgrade(p *planner, v *verdict) string {
	needsNewCore := v.Has(isKept) || v.Has(hasTrial)
	return textIf(needsNewCore && p.OldMembers != "", "a part of the round has succeeded, and version 0.11 cannot repair the rest (upgrade "+p.OldMembers+")")
}

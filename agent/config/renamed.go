package config

// checkRenames checks that each former name is free, and that only one job claims it.
func (jr *jobReader) checkRenames(raw []rawJob, byName map[string]*rawJob) {
	claimed := make(map[string]*node)
	for _, r := range raw {
		former := r.job.RenamedFrom
		if former == "" {
			continue
		}
		n := r.own.get("renamedFrom")
		refuse := func(message, hint string) {
			jr.add(n.pos, Diagnostic{Severity: Error, Job: r.job.Name, Key: "renamedFrom", Message: message, Hint: hint})
		}
		switch other := byName[former]; {
		case former == r.job.Name:
			refuse(spell(n, "renamedFrom")+" is the job's present name", "write the name that the job had before, or remove the key")
		case other != nil:
			refuse("the job "+quote(former)+" still exists at "+fileLine(other.own.get("name").pos), "remove that job, or remove "+spell(n, "renamedFrom"))
		case claimed[former] != nil:
			refuse("a different job is already renamed from "+quote(former)+" at "+fileLine(claimed[former].pos), "keep the key in only one of the jobs")
		default:
			claimed[former] = n
		}
	}
}

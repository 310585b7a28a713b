package judge

import "slices"

// ScriptedJob has a script and a further file. Each deployment writes a new stamp into both.
const ScriptedJob = "scripted"

// Execution is what a run of ScriptedJob has found.
type Execution struct {
	ID     string // of the run
	Script string // the stamp in the script that it executed
	File   string // the stamp in the further file, which the run reads at its end; "" if the file was missing
}

// wrongScript checks that a run executes the script of the version that its record names, and keeps the files of that
// version until it ends.
func wrongScript(e *Evidence) Verdict {
	var v Verdict
	for _, x := range e.Executions {
		i := slices.IndexFunc(e.Runs, func(r Run) bool { return r.ID == x.ID })
		if i < 0 {
			continue
		}
		v.Cases++
		if x.File != x.Script {
			v.run(e.Runs[i], "executed the script %q, but found the file %q at its end", x.Script, x.File)
		}
		for _, record := range e.Shown[ScriptedJob].Runs {
			if stamp, known := e.Stamps[record.Version]; record.ID == x.ID && known && stamp != x.Script {
				v.run(e.Runs[i], "executed the script %q, but its record names version %d, which has %q", x.Script, record.Version, stamp)
			}
		}
	}
	return v
}

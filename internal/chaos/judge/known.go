package judge

// knownFailure is a defect of the product that is not fixed yet.
type knownFailure struct {
	rules   []string
	symptom string
	applies func(*Evidence, Finding) bool
}

var knownFailures = []knownFailure{}

// explain returns the symptom of the known failure that a finding belongs to, or "".
func explain(e *Evidence, f Finding) string {
	for _, k := range knownFailures {
		for _, rule := range k.rules {
			if rule == f.Rule && k.applies(e, f) {
				return k.symptom
			}
		}
	}
	return ""
}

package history

// Certainty says how much a record tells about its run. Of several records of one run, the highest is kept.
type Certainty int

const (
	// notEnded is the record of a start.
	notEnded Certainty = iota
	// lostAfterGrant is inferred by a node that did not know whether the run had started.
	lostAfterGrant
	// lostAfterStart has the ID and the start of the run.
	lostAfterStart
	// lostAndReported is inferred from the record of the start. It has what both of those have.
	lostAndReported
	// outcomeInferred has the outcome from the agreed state, without an exit code or output.
	outcomeInferred
	// outcomeSeen is the record of the node that saw the process end.
	outcomeSeen
)

// Certainty ranks a record among those of the same run.
func (r *Run) Certainty() Certainty {
	switch {
	case r.Outcome == "":
		return notEnded
	case r.Outcome != Lost && r.Inferred:
		return outcomeInferred
	case r.Outcome != Lost:
		return outcomeSeen
	case !r.Inferred:
		return lostAfterStart
	case r.StartedAt.IsZero():
		return lostAfterGrant
	}
	return lostAndReported
}

// definite reports whether no other record of the run can be better.
func (r *Run) definite() bool { return r.Certainty() == outcomeSeen }

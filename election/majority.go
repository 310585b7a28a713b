package election

// PreferringMajority returns the view to use for a PreferLeader job that cannot start without a majority. If any
// candidate has a majority, only such candidates can own the job. The view must come from For or Pool, unless the job may
// run on any node. A nil view is returned unchanged.
//
// The view of a node without a majority stays the same. That node cannot tell which candidates have one, and it may
// still be able to write the job's state, as during a conflict.
func (v *View) PreferringMajority() *View {
	if v == nil || !v.Quorate() || len(v.electorate) == 0 {
		return v
	}
	narrowed := *v
	narrowed.availableElectorate = v.electorate
	return &narrowed
}

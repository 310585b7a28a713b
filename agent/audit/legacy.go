package audit

// legacyManual reports whether a record is a manual start to which a version before 0.3 has given a firing. It is not
// a run of that firing.
func (r *Record) legacyManual() bool { return r.Manual && r.RepeatedAt.IsZero() && !r.Backfill }

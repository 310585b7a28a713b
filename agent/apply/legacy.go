package apply

// legacyDisabled is the Reply.Error of a node without an apply section. Versions up to 0.4 lack Reply.Disabled, and
// compare this text.
const legacyDisabled = "this node has no apply section"

// isDisabled reports whether the node that has replied has no apply section.
func (r Reply) isDisabled() bool { return r.Disabled || r.Error == legacyDisabled }

package apply

// legacyDisabled is the Reply.Error that nodes up to version 0.4 send without Reply.Disabled, and compare.
const legacyDisabled = "this node has no apply section"

// isDisabled reports whether the node that has replied has no apply section.
func (r Reply) isDisabled() bool { return r.Disabled || r.Error == legacyDisabled }

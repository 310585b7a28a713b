package slots

// Sheet is NodeState.
type Sheet = NodeState

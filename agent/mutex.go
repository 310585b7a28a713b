package agent

// chanMutex is a mutex that may be held while time passes. Waiting for a sync.Mutex halts the clock of a simulation.
type chanMutex chan struct{}

func newChanMutex() chanMutex { return make(chanMutex, 1) }

func (m chanMutex) Lock()   { m <- struct{}{} }
func (m chanMutex) Unlock() { <-m }

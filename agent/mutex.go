package agent

// chanMutex is a mutex that may be held while waiting for a timer. A goroutine blocked on a sync.Mutex would
// stop the fake clock in simulations.
type chanMutex chan struct{}

func newChanMutex() chanMutex { return make(chanMutex, 1) }

// TryLock reports whether it has locked the mutex without waiting.
func (m chanMutex) TryLock() bool {
	select {
	case m <- struct{}{}:
		return true
	default:
		return false
	}
}

func (m chanMutex) Lock()   { m <- struct{}{} }
func (m chanMutex) Unlock() { <-m }

package gossip

import "sync"

// activity counts the goroutines and calls that Stop waits for.
type activity struct {
	mu      sync.Mutex
	running bool // written with Manager.life held too
	wg      sync.WaitGroup
}

func (a *activity) setRunning(running bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running = running
}

// enter reports whether the manager is running. If so, Stop waits until leave is called.
func (a *activity) enter() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.running {
		a.wg.Add(1)
	}
	return a.running
}

func (a *activity) leave() { a.wg.Done() }

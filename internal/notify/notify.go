// Package notify wakes a goroutine through a channel, without waiting for it.
package notify

// Send sends on c unless a value is already pending. With a capacity of one, the receiver wakes at
// least once after any number of calls.
func Send(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

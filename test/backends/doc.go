// Package backends tests real agents that coordinate through real stores, while agents and stores are
// stopped, frozen or partitioned.
package backends

// Package agent wires the components of one yacron2 process and owns their life cycle: configuration,
// dispatcher, coordination and HTTP API. Each component's logic is in its own package.
//
// Start reading at [Agent] in agent.go, and then setup.go, which builds the components in order. [New]
// validates the configuration that [Options] selects and binds the HTTP addresses. [Agent.Start] launches the
// components, and [Agent.Reload] replaces the configuration. [Agent.Stop] hands leadership over, waits for
// running jobs and stops all goroutines.
package agent

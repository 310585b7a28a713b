package agent

import "github.com/yacron2/yacron2/agent/config"

// Load reads the configuration as New and Reload do, without applying it.
func Load(opts Options) (*config.Config, config.Diagnostics) { return config.Load(sources(opts)) }

// Explain is Load, and fills Config.Explanation: each value, and where it came from.
func Explain(opts Options) (*config.Config, config.Diagnostics) {
	s := sources(opts)
	s.Explain = true
	return config.Load(s)
}

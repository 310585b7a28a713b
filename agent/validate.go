package agent

import "github.com/yacron2/yacron2/agent/config"

// Validate is Load, and also warns of what a start on this machine would refuse. It changes nothing, and contacts no
// other node.
func Validate(opts Options) (*config.Config, config.Diagnostics) {
	cfg, diags := Load(opts)
	if cfg == nil {
		return nil, diags
	}
	left, _ := findLeftover(cfg, opts.dataDir(cfg))
	return cfg, append(diags, left.diagnostics(cfg)...)
}

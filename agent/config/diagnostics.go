package config

import "github.com/yacron2/yacron2/agent/config/diag"

// Diagnostics are the problems that [Load] and the other functions of this package return.
type Diagnostics = diag.Diagnostics

// Diagnostic is one problem of the configuration.
type Diagnostic = diag.Diagnostic

// Severity says whether a problem rejects the configuration.
type Severity = diag.Severity

// The severities.
const (
	Error   = diag.Error
	Warning = diag.Warning
	Note    = diag.Note
)

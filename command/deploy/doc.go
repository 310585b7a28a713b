// Package deploy implements the commands for writing and deploying jobs: "validate", "job try", "next",
// "config", "reload", "plan" and "apply".
package deploy

package testutil

import "os"

// registryVariable is registry.Variable. The tests of that package import this one.
const registryVariable = "YACRON2_AGENTS_DIR"

// NoRegistry is the environment entry that keeps an agent or a command from seeing the other agents of its account. A test
// needs it only for a process that does not inherit the test's environment.
const NoRegistry = registryVariable + "="

// HideRegistry does the same for the children of this process. Tests run many agents under one account, which may also run
// real agents.
func HideRegistry() {
	if err := os.Setenv(registryVariable, ""); err != nil {
		panic(err)
	}
}

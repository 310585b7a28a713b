// Package smoke tests the basic functions of a real agent on every operating system. It needs no Unix programs.
// On Windows, YACRON2_E2E_BINARY must name the agent.
package smoke

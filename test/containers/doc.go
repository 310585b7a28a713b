// Package containers tests jobs in containers, with real agents and the real Docker and Podman. The tests need Linux and root.
// They start their own engines and their own registry in new network, mount and PID namespaces, and build images from BusyBox.
package containers

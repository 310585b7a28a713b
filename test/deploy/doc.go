// Package deploy tests the image, the compose files, the Kubernetes manifests, the systemd unit, the GitHub
// workflows and the example configurations. Without a container engine, each compose service runs as a process
// with its own root directory, network and host name. "make containers" runs the same tests in podman, and
// tests the image.
package deploy

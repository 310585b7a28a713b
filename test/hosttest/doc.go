// Package hosttest installs the packages on a fresh Debian with a real systemd, and compares the agent
// with Debian's cron. It also tests the Ansible playbook.
// "make systemd" runs it; it needs Linux, root, debootstrap and goreleaser.
//
// Each test boots its own machine: systemd as PID 1 in new namespaces, without a network, on a copy of
// the Debian root that is discarded afterwards. The root is kept in the user's cache directory.
//
// TestGuest covers what needs a separate kernel: limits on cgroup v2, a reboot, and Docker. "make test-guest"
// runs it in a guest that qemu emulates.
package hosttest

// Package pki creates and checks the certificates of a private cluster: one CA and one ECDSA P-256
// certificate per node, for mutual TLS. It never reads the clock; all times are arguments.
package pki

// Package snapshot implements "snapshot save" and "snapshot restore", which back up and restore the history.
package snapshot

// Package pause implements "pause", "resume", "silence" and "unsilence". Pauses and silences select their jobs
// in the same way, and both can be planned for a later period.
package pause

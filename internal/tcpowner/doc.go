// Package tcpowner asks the kernel which account owns a TCP socket of this machine. Only Linux can tell, and
// [OfListener] returns errors.ErrUnsupported elsewhere.
package tcpowner

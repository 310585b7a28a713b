// Package access implements the commands that give access to an agent: "token", "tls" and "dashboard".
package access

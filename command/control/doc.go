// Package control implements the commands that start and end runs: "run", "repair", "cancel" and "chain". They
// share one package because each way of starting a job can also start, repeat or follow a round of a chain.
package control

//go:build 386 || arm || mips || mipsle

package actors

// This line stops the build with a readable message. On these systems, protoactor-go computes a negative index from
// the hash of an actor's name, and the first transfer would panic.
const _ int = "godwit needs a 64-bit system"

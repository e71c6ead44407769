// Package link decides from schedule, cost and budget when transfers may use a network link, and
// how fast. Like package transfer, it is pure: the time and the used bytes are inputs.
package link

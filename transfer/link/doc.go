// Package link decides when and how fast transfers may use a network link, based on its schedule, cost and data
// budget. Like package transfer, it is pure: the time and data usage are inputs.
package link

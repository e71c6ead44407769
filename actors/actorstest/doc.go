// Package actorstest has in-memory sources, object stores and upload servers with scripted faults.
// They do no I/O and wait only with timers and contexts, so that they work inside
// testing/synctest.
//
// To make a store fail, wrap it with storagetest.Faults.
package actorstest

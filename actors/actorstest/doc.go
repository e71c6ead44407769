// Package actorstest provides in-memory sources, object stores and upload servers with scripted faults. They perform
// no I/O and block only on timers and contexts, so they can be used with testing/synctest.
//
// To inject faults into a store, wrap it with storagetest.Faults.
package actorstest

// Package pages stores sync plans, reports and indexes.
//
// A page is an immutable list of about 1,000 plan entries. Its key is pages/<sync>/<run>-<hash>, where <run> is
// the run that wrote it and <hash> is the hash of its encoding, which is verified on read. Later runs reuse
// unchanged pages instead of rewriting them.
//
// A run refers only to its own pages and to index pages. Once a run has finished, its unreferenced pages are
// therefore garbage, and [Store.Sweep] needs no lock.
//
// Pages are not stored as records, because a folder-based state store loads all records when it is opened.
//
// See docs/adr/syncs.md for the design rationale.
package pages

// Package syncactor has the actors of syncs and of their batches. A sync plans a run in pages, and
// a batch executes one page. Package syncs makes the decisions.
package syncactor

// Package pages stores the plans, reports and indexes of syncs.
//
// A page has about 1,000 entries of package tree. It is immutable, and its key is
// pages/<sync>/<run>-<hash>: the run that wrote the page, and the hash of its encoding, which is
// verified on reading. A later run refers to an unchanged page instead of writing it again.
//
// A run refers only to pages that it has written and to pages of the index. Therefore a page of an
// ended run that no table names is never needed again, and [Store.Sweep] needs no lock.
//
// Pages are not records: a state store in a folder reads all its records when it is opened.
package pages

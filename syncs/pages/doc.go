// Package pages stores the plans, reports and indexes of syncs.
//
// A page holds about 1,000 entries of package plan, and is immutable. Its key is
// pages/<sync>/<run>-<hash>, where <run> is the run that wrote the page and <hash> is the hash of
// its encoding. The hash is verified on reading. A later run refers to an unchanged page instead of
// writing it again.
//
// A run refers only to pages that it has written and to pages of the index. Therefore, once a run
// has ended, any of its pages that no table refers to is never needed again, and [Store.Sweep]
// needs no lock.
//
// Pages are not stored as records, because a state store in a folder reads all its records when it
// is opened.
//
// docs/adr/syncs.md has the reasons for this design.
package pages

// Package storage is the root of the packages that keep data: the files of users, and the state of godwit.
//
// Most of the code below this folder concerns files. Package backend is the contract for every place that holds
// them, and the packages below it implement that contract for folders, object stores and servers. Packages
// filecopy, filecompare and filemove work on one file of any backend. Packages syncio, check and remove work on
// whole folders, with the help of filetree and filework.
//
// The state is a set of small records, and the plans and indexes of syncs, which package pages keeps. This
// package itself has only the contract for the records, and the kinds of [Error] that backends use too. A
// [RecordStore] replaces a record only if the caller names its current version, which decides which node owns a
// transfer. [Settle] determines the outcome of a write whose response was lost. Packages recordlog, postgres and
// backend/s3 implement the contract, and the tests in package storagetest check that they behave alike.
//
// This package is not a supported API, and may change in any release.
package storage

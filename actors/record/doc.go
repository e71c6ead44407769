// Package record defines how transfers, groups and tasks are encoded for storage and for messages between nodes,
// including their keys and owners. All writes are conditional and fail if another writer changed the record.
//
// Most fields are copied according to their struct tags; see fields.go and package protofield.
// Every record is written in one [Format], and passes through package upgrade when it is decoded.
//
// The package contains no business logic and does not depend on actors or shard placement.
package record

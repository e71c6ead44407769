// Package record defines the format in which transfers, groups and tasks are stored and sent
// between nodes: keys, owners, encoding and decoding. Its writes succeed only if no other writer
// has changed the record.
//
// Most fields are copied by their struct tags; see fields.go and package protofield.
//
// It does not decide what happens to records, and knows neither actors nor which node should own a
// record.
package record

// Package shardactor has the actors that run the shards of this node.
//
// A shard knows all transfers, groups and tasks whose ids hash to it, and starts actors for those
// that have something to do. It responds on behalf of the others, reports members to their groups,
// and deletes expired records (actor.go). It supervises the actors that it starts (supervision.go).
//
// The registry starts and stops shards as the table of owners requires (migration.go), and forwards requests to
// them. It also keeps the state that spans several shards: lists, counts, and which transfer writes
// to which destination. Neither shards nor the registry decide what a transfer does.
//
// This package is not a supported API, and may change in any release.
package shardactor

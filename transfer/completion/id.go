package completion

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"

	"godwit/transfer/namespace"
)

// maxID is the maximum length of an ID in bytes.
const maxID = 128

// TaskID returns the ID of a group's task. Every node derives the same ID, so only one task is created. The ID contains
// only letters, digits, hyphens and underscores.
func TaskID(group, run string) string { return derive("task_", withRun(group, run)) }

// notificationID returns the id of the task for one of a group's notifications.
func notificationID(group, run string, index int) string {
	return derive("note"+strconv.Itoa(index)+"_", withRun(group, run))
}

// withRun appends run to a group ID, to distinguish successive groups that reuse the ID.
func withRun(group, run string) string {
	if run == "" {
		return group
	}
	return group + "-" + run
}

// derive adds a prefix to an id, keeping the id's namespace. If the result is too long, its end is
// replaced by a digest. Only shortened results have exactly the maximum length, so they cannot
// collide with unshortened results.
func derive(prefix, id string) string {
	return namespace.Derive(id, func(id string) string { return withPrefix(prefix, id) })
}

func withPrefix(prefix, id string) string {
	if len(prefix)+len(id) < maxID {
		return prefix + id
	}
	sum := sha256.Sum256([]byte(id))
	digest := "-" + hex.EncodeToString(sum[:16])
	return prefix + id[:maxID-len(prefix)-len(digest)] + digest
}

// retrySuffix separates an id from the number of the retry.
const retrySuffix = "-r"

// RetryID returns the id of the group that retries parent. The retry of the group "id" is "id-r1",
// the retry of "id-r1" is "id-r2", and so on.
func RetryID(parent Spec) string {
	ns, base := namespace.Split(parent.ID)
	number := 0
	if original, suffix, found := strings.CutLast(base, retrySuffix); found && original != "" && parent.Parent != "" {
		if n, err := strconv.Atoi(suffix); err == nil {
			base = original
			number = n
		}
	}
	// Reserve room for the suffix and a six-digit retry number.
	const room = len(retrySuffix) + 6
	if len(base) > maxID-room {
		sum := sha256.Sum256([]byte(base))
		digest := "-" + hex.EncodeToString(sum[:8])
		base = base[:maxID-room-len(digest)] + digest
	}
	return namespace.Qualify(ns, base+retrySuffix+strconv.Itoa(number+1))
}

//go:build !unix

package node

import (
	"context"

	"godwit/storage/state/recordlog"
)

func suspendBetweenWrites(context.Context, *recordlog.Log) {}

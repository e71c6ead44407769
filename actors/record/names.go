package record

import (
	"context"

	"godwit/transfer/namespace"
)

// namesIn returns up to limit qualified names of the records in a folder that belong to a namespace,
// in order, after the given name.
func (w *Store) namesIn(ctx context.Context, folder, ns, after string, limit int) (names []string, _ error) {
	if after != "" {
		after = folder + after
	}
	for len(names) < limit {
		keys, err := w.Records.List(ctx, folder+namespace.Prefix(ns), after, limit)
		if err != nil {
			return nil, StoreError(err)
		}
		for _, after = range keys {
			// The default namespace has no prefix, so its names are interleaved with the names of
			// other namespaces.
			if name := IDOfKey(after); namespace.Of(name) == ns && len(names) < limit {
				names = append(names, name)
			}
		}
		if len(keys) < limit {
			break
		}
	}
	return names, nil
}

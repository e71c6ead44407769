package record

import (
	"context"

	"godwit/storage/backend"
	"godwit/transfer/namespace"
)

// namesIn lists the records of namespace ns in folder. It returns up to limit qualified names, in
// order, starting after the given name.
func (w *Store) namesIn(ctx context.Context, folder, ns, after string, limit int) (names []string, _ error) {
	if after != "" {
		after = folder + after
	}
	for len(names) < limit {
		keys, err := w.Records.List(ctx, folder+namespace.Prefix(ns), after, limit)
		if err != nil {
			return nil, backend.StoreError(err)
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

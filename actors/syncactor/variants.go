package syncactor

import (
	"context"
	"iter"

	"godwit/actors/record"
	"godwit/syncs/plan"
	"godwit/transfer/syncid"
)

// withVariants wraps planned to choose a transfer ID for each large file, recorded as the entry's Variant. It lists the
// sync's existing transfers only when it reaches the first large file.
func (w *worker) withVariants(ctx context.Context, planned iter.Seq2[*plan.Page, error]) iter.Seq2[*plan.Page, error] {
	var variants *syncid.Variants
	choose := func(entries []plan.Entry) (err error) {
		for i := range entries {
			e := &entries[i]
			if !e.MayNeedTransfer() {
				continue
			}
			if variants == nil {
				if variants, err = w.newVariants(ctx); err != nil {
					return err
				}
			}
			e.Variant = variants.Choose(e.Path)
		}
		return nil
	}
	return func(yield func(*plan.Page, error) bool) {
		for page, err := range planned {
			if err == nil {
				err = choose(page.Entries)
			}
			if !yield(page, err) {
				return
			}
		}
	}
}

func (w *worker) newVariants(ctx context.Context) (*syncid.Variants, error) {
	var existing []string
	err := w.cfg.Transfers.Repeat(ctx, func() (err error) {
		existing, err = w.cfg.Transfers.Engine.WithPrefix(ctx, syncid.Prefix(w.name))
		return err
	})
	if err != nil {
		return nil, err
	}
	return syncid.NewVariants(w.name, w.cfg.Nodes(), existing, record.ShardOf), nil
}

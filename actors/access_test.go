package actors

import (
	"context"
	"errors"
	"testing"

	"godwit/actors/internal/requests/access"
	"godwit/actors/record"
	"godwit/internal/webhook"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// fixedResolver responds with the same URL to every request.
type fixedResolver string

func (r fixedResolver) Resolve(context.Context, webhook.Delivery) (webhook.Resolution, error) {
	return webhook.Resolution{URL: (*string)(&r), Found: true}, nil
}

// denyURL refuses a single URL.
type denyURL struct {
	access.AllowAll
	url string
}

func (d denyURL) CheckURL(url string) *errcode.Error {
	if url == d.url {
		return errcode.Errorf(errcode.Egress, "denied")
	}
	return nil
}

func TestRulesApplyToResolvers(t *testing.T) {
	t.Parallel()
	for url, denied := range map[string]bool{"https://denied.invalid/": true, "https://allowed.invalid/": false} {
		cfg, err := Config{
			Node: "n1", Incarnation: "1", Backends: &backend.Resolver{},
			Records: struct{ storage.RecordStore }{}, Sealer: struct{ record.Sealer }{},
			Resolver: fixedResolver(url), Access: denyURL{url: "https://denied.invalid/"},
		}.withDefaults()
		if err != nil {
			t.Fatal(err)
		}
		found, err := cfg.Resolver.Resolve(t.Context(), webhook.Delivery{})
		if found.Found == denied || errors.Is(err, &errcode.Error{Code: errcode.Egress}) != denied {
			t.Errorf("Resolve with the answer %s = %+v, %v; want found: %t, refused by the egress rules: %t",
				url, found, err, !denied, denied)
		}
	}
}

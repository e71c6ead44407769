package transferactor_test

import (
	"errors"
	"io"
	"net/http"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const bodyPlace = "file:///bodies/query"

func withBody(s *request.Spec) {
	s.Method = http.MethodPost
	s.BodySource = place.Of(bodyPlace)
}

// sends makes the source append each request body to bodies. The argument refused is the number of
// initial requests that fail with status 503.
func sends(b *systemtest.Bubble, bodies *[]string, refused int) {
	b.Source.Script = func(n int, r backend.Request) actorstest.Answer {
		body, err := r.OpenBody()
		if lost, ok := errors.AsType[*errcode.Error](err); ok {
			return actorstest.Answer{Err: lost}
		}
		sent, err := io.ReadAll(body)
		if err != nil || body.Close() != nil || int64(len(sent)) != r.BodySize {
			b.Errorf("%d bytes of %d, %v", len(sent), r.BodySize, err)
		}
		*bodies = append(*bodies, string(sent))
		if n <= refused {
			return systemtest.Refusing(errcode.StatusRetry, 503)
		}
		return actorstest.Answer{NoRanges: true}
	}
}

// TestBodyIsReadEachTime sends a stored body with each request, also after a crash of the node.
func TestBodyIsReadEachTime(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 2, func(b *systemtest.Bubble) {
		var bodies []string
		sends(b, &bodies, 3)
		b.Objects.Publish("/bodies/query", []byte("give me all"))
		sys := b.Node()
		b.Create(sys, b.Spec("a", withBody), true)
		systemtest.Settle(time.Second)
		sys.Abandon()
		sys = b.Node()
		b.Completed(sys, "a")
		for _, sent := range bodies {
			if sent != "give me all" {
				b.Errorf("sent %q", sent)
			}
		}
		if len(bodies) != 4 {
			b.Errorf("sent %d times", len(bodies))
		}
	})
}

// TestBodyThatChanged: the next request fails if the stored body has changed or is gone, and the
// new one is never sent.
func TestBodyThatChanged(t *testing.T) {
	t.Parallel()
	for name, content := range map[string][]byte{"other size": []byte("give me nothing"), "same size": []byte("give me ALL")} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 2, func(b *systemtest.Bubble) {
				var bodies []string
				sends(b, &bodies, 100)
				b.Objects.Publish("/bodies/query", []byte("give me all"))
				sys := b.Node()
				b.Create(sys, b.Spec("a", withBody), false)
				systemtest.Settle(time.Second)
				b.Objects.Publish("/bodies/query", content)
				b.Command(sys, "a", transfer.Start{})
				view := b.Await(sys, "a")
				b.Code(view.State.Err, errcode.SourceChanged)
				if len(bodies) > 0 || view.State.Failures > 0 {
					b.Errorf("sent %q, %d failures", bodies, view.State.Failures)
				}
			})
		})
	}
}

// TestBodyThatIsMissing: a transfer without its stored body is refused, unless it exists already.
func TestBodyThatIsMissing(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		sys := b.Node()
		_, _, err := sys.Create(b.Context(), b.Spec("a", withBody), false)
		b.Code(err, errcode.Body)
		_, _, err = sys.Create(b.Context(), b.Spec("a", func(s *request.Spec) {
			s.Method = "PUT"
			s.BodySource = place.Of("s3://bucket/key")
		}), false)
		b.Code(err, errcode.URLScheme)
		b.Objects.Publish("/bodies/query", []byte("x"))
		b.Create(sys, b.Spec("a", withBody), false)
		b.Objects.Unpublish("/bodies/query")
		if _, created, err := sys.Create(b.Context(), b.Spec("a", withBody), false); err != nil || created {
			b.Errorf("created %v, %v", created, err)
		}
		_, _, err = sys.Create(b.Context(), b.Spec("b", withBody), false)
		b.Code(err, errcode.Body)
	})
}

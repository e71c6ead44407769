package transferactor_test

import (
	"bytes"
	"io"
	"testing"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// With a source that cannot resume, another program's partial file is completed from a single
// response.
func TestContinueWithOneResponse(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		answer actorstest.Answer
		// stored is how many halves of the content the file already holds. damaged is the offset of
		// a wrong byte, counted from the end of the file.
		stored, damaged int
	}{
		"half":                    {answer: actorstest.Answer{NoRanges: true}, stored: 1},
		"all":                     {answer: actorstest.Answer{NoRanges: true}, stored: 2},
		"other end":               {answer: actorstest.Answer{NoRanges: true}, stored: 1, damaged: 1},
		"ranges ignored":          {answer: actorstest.Answer{Whole: true}, stored: 1},
		"ranges ignored, another": {answer: actorstest.Answer{Whole: true}, stored: 1, damaged: 100 << 10},
		"no size":                 {answer: actorstest.Answer{Whole: true, NoSize: true}, stored: 1},
		"no size, longer file":    {answer: actorstest.Answer{Whole: true, NoSize: true}, stored: 3},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 16, func(b *systemtest.Bubble) {
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return tt.answer }
				whole, _ := io.ReadAll(b.Source.Content().Reader(0))
				file := bytes.Repeat(whole, 2)[:tt.stored*len(whole)/2]
				if tt.damaged > 0 {
					file[len(file)-tt.damaged]++
				}
				b.Objects.Publish("/results/a", file)
				sys := b.Node()
				b.Create(sys, b.Spec("a", func(s *request.Spec) { s.ContinueFrom = s.Destination.Place }), true)
				if tt.damaged == 0 && len(file) <= len(whole) {
					b.Completed(sys, "a")
					if got := b.Meter.Count("received"); !tt.answer.Whole && got != len(whole)-len(file)+64<<10 {
						b.Errorf("%d bytes were received for %d of %d", got, len(file), len(whole))
					}
					return
				}
				end := b.Await(sys, "a").State
				if end.Phase != transfer.PhaseFailed || end.Err.Code != errcode.DestExists || !bytes.Equal(b.Objects.Result("/results/a"), file) {
					b.Errorf("the download is %s: %v", end.Phase, end.Err)
				}
			})
		})
	}
}

package warm

import (
	"log/slog"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/panics"
	"godwit/storage/storagetest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

type plainSealer struct{}

func (plainSealer) Seal(_ string, plain []byte) ([]byte, error)  { return plain, nil }
func (plainSealer) Open(_ string, sealed []byte) ([]byte, error) { return sealed, nil }

type silentMeter struct{}

func (silentMeter) Fenced()                                  {}
func (silentMeter) StateWrite(string, string, time.Duration) {}

func TestPanicFailsTheRun(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	ctx := panics.WithLogger(t.Context(), log)
	// Without a System, the goroutine that asks for the size of an item panics.
	m := &Manager{Logger: log, Records: &record.Store{Records: storagetest.NewMemory(), Sealer: plainSealer{}, Meter: silentMeter{}, Logger: log}}
	spec, e := warm.Normalize(warm.Spec{
		Name: "w", List: []byte("http://127.0.0.1/a\n"), MaxBytes: 1,
		Download: request.Spec{Destination: "file:///warm/", Size: content.UnknownSize},
	})
	if e != nil {
		t.Fatal(e)
	}
	state, err := m.Records.ChangeWarmSet(ctx, "w", func(s *warm.State) error {
		s.Spec = spec
		s.Begin(time.Now())
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := (&run{Manager: m, name: "w", state: state}).execute(ctx); err != nil {
		t.Fatal(err)
	}
	state, err = m.Get(ctx, "w")
	if err != nil || state.Running || state.Err == nil || state.Err.Code != errcode.Internal {
		t.Errorf("the run is running: %v, with the error %v, %v", state.Running, state.Err, err)
	}
}

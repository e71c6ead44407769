package statestore

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/storagetest"
)

type unmetered struct{}

func (unmetered) Fenced()                                  {}
func (unmetered) StateWrite(string, string, time.Duration) {}

func (w *testStore) changeTeams(change func(*recordpb.Teams)) *recordpb.Teams {
	w.t.Helper()
	store := &record.Store{Records: w.records, Meter: unmetered{}}
	m, err := store.ChangeTeams(w.t.Context(), func(m *recordpb.Teams) error {
		change(m)
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return m
}

func (w *testStore) teams() *recordpb.Teams { return w.changeTeams(func(*recordpb.Teams) {}) }

func addTeam(m *recordpb.Teams) {
	m.Namespaces = []*recordpb.Namespace{{Name: "ml", Roots: []string{"/srv/ml"}}}
	m.Tokens = []*recordpb.Token{
		{Name: "lead", Namespace: "ml", Role: "admin", Hash: []byte("lead")},
		{Name: "scraper", Role: "monitor", Hash: []byte("scraper")},
	}
	m.Bindings = []*recordpb.Binding{{Id: "b1", Namespace: "ml", Role: "writer"}}
}

func importAccess(t *testing.T, records storage.RecordStore, text []byte) *Access {
	t.Helper()
	summary, err := ImportRecords(t.Context(), records, bytes.NewReader(text), ImportConfig{Replace: true})
	if err != nil {
		t.Fatal(err)
	}
	return summary.Access
}

func TestImportNamesTokensAndKeepsRevocations(t *testing.T) {
	w := newTestStore(t)
	early, _ := export(t, w.records)
	w.changeTeams(addTeam)
	text, _ := export(t, w.records)
	lead := Credential{"lead", "ml", "admin", "godwit token revoke lead -n ml"}
	scraper := Credential{"scraper", "", "monitor", "godwit token revoke scraper"}
	binding := Credential{"b1", "ml", "writer", "godwit binding rm b1 -n ml"}
	got := importAccess(t, storagetest.NewMemory(), text)
	if !slices.Equal(slices.Concat(got.Tokens, got.Bindings, got.StillRevoked), []Credential{lead, scraper, binding}) {
		t.Errorf("an import into a new store reports %+v", got)
	}

	w.changeTeams(func(m *recordpb.Teams) {
		m.Tokens = m.Tokens[1:]
		m.Bindings = nil
	})
	// A backup from before the tokens forgets no revocation, and revokes nothing.
	if got := importAccess(t, w.records, early); !slices.Equal(got.RemovedNamespaces, []string{"ml"}) {
		t.Errorf("the import of an early backup reports %+v", got)
	}
	importAccess(t, w.records, early)
	if got := w.teams().GetClosedRoots(); !slices.Equal(got, []string{"/srv/ml"}) {
		t.Errorf("closed folders after two imports of the early backup: %q", got)
	}
	got = importAccess(t, w.records, text)
	if got := w.teams().GetClosedRoots(); len(got) > 0 {
		t.Errorf("closed folders after the namespace was restored: %q", got)
	}
	lead.Revoke = ""
	binding.Revoke = ""
	if !slices.Equal(got.Tokens, []Credential{scraper}) || !slices.Equal(got.StillRevoked, []Credential{lead, binding}) {
		t.Errorf("an import into the old store reports %+v", got)
	}
	if m := w.teams(); len(m.GetTokens()) != 1 || len(m.GetBindings()) != 0 || len(m.GetNamespaces()) != 1 {
		t.Errorf("the store has %v", m)
	}
}

func TestBackupWithoutTeamsNeedsAStoreThatHasThem(t *testing.T) {
	damaged := newTestStore(t)
	damaged.raw(record.TeamsKey, []byte("damaged"))
	text, _ := export(t, damaged.records)
	for _, target := range []storage.RecordStore{storagetest.NewMemory(), damaged.records} {
		before := content(t, target)
		if err := importInto(t, target, text, true); !errors.Is(err, ErrNoTeams) || !reflect.DeepEqual(before, content(t, target)) {
			t.Errorf("the import has changed the store, or ended with %v", err)
		}
	}
	w := newTestStore(t)
	w.changeTeams(addTeam)
	if got := importAccess(t, w.records, text); !got.TeamsKept || len(got.Tokens) != 2 || len(w.teams().GetNamespaces()) != 1 {
		t.Errorf("the import reports %+v, and the store has %v", got, w.teams())
	}
}

func TestImportReplacesAnActiveRun(t *testing.T) {
	w := newTestStore(t)
	w.put(kindSync, "s", &recordpb.Sync{Id: "s", QueuedRun: 4, Runs: []*recordpb.SyncRun{{Number: 4, Status: "RUNNING"}}})
	text, _ := export(t, w.records)
	ids := map[string]bool{"": true}
	for range 2 {
		target := storagetest.NewMemory()
		importAccess(t, target, text)
		env, err := record.OpenEnvelope(content(t, target)[recordKey(kindSync, "s")])
		m := &recordpb.Sync{}
		if err := errors.Join(err, proto.Unmarshal(env.GetBody(), m)); err != nil {
			t.Fatal(err)
		}
		if ids[m.GetRestoreId()] || m.GetWork().GetEnding() != "CANCELED" || !m.GetQueued() || m.GetQueuedRun() != 5 {
			t.Errorf("the sync is %v", m)
		}
		ids[m.GetRestoreId()] = true
	}
}

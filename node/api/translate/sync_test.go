package translate

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

func syncWith(t testing.TB, fields string) *pb.Sync {
	t.Helper()
	m := &pb.Sync{Template: &pb.Transfer{Source: &pb.Endpoint{Url: "file:///a"}, Destination: &pb.Endpoint{Url: "file:///b"}}}
	more := &pb.Sync{}
	if err := protojson.Unmarshal([]byte("{"+fields+"}"), more); err != nil {
		t.Fatal(err)
	}
	proto.Merge(m, more)
	return m
}

func noSecret(string) string { return "" }

func TestSyncErrorsNameTheirField(t *testing.T) {
	for fields, want := range map[string]string{
		`"run": 1`:                                     "sync.run",
		`"delete": "OWN", "maxDelete": "NaN%"`:         "sync.maxDelete",
		`"backupDir": "file:///a/old"`:                 "sync.backupDir",
		`"exec": "unknown"`:                            "sync.exec",
		`"checksums": {"a": "12"}`:                     "sync.checksums",
		`"template": {"limitRate": 1}`:                 "sync.template.limitRate",
		`"template": {"ifExists": "FAIL"}`:             "sync.template",
		`"template": {"source": {"url": "file:///b"}}`: "sync.template.destination.url",
	} {
		if _, _, e := (Names{}).ToSyncSpec(syncWith(t, fields), &backend.Resolver{}, noSecret); e == nil || e.Field != want {
			t.Errorf("%s: %+v, want an error in %s", fields, e, want)
		}
	}
}

func TestSyncIsShownWithoutSecrets(t *testing.T) {
	m := syncWith(t, `"webhook": {"url": "https://example.com/hook?key=CANARY"},
		"template": {"source": {"url": "https://example.com/pub/?sig=CANARY", "headers": [{"name": "X-Key", "value": "CANARY"}]}}`)
	secret := NewSecret()
	spec, made, e := Names{}.ToSyncSpec(m, &backend.Resolver{}, func(string) string { return secret })
	if e != nil || made != secret || spec.Task.Secret != secret {
		t.Fatalf("secret %q, %v", made, e)
	}
	shown := protojson.Format(ToSync(&syncs.State{Spec: spec}, nil))
	if strings.Contains(shown, "CANARY") || strings.Contains(shown, secret) || !strings.Contains(shown, "https://example.com/pub/") {
		t.Errorf("the sync is shown as %s, want its source without CANARY, and no secret", shown)
	}
}

func TestSyncEntriesKeepTheirOutcome(t *testing.T) {
	for outcome := plan.New; outcome <= plan.Failed; outcome++ {
		m := ToSyncEntry(namespace.Default, &plan.Entry{Path: "a\xff", Outcome: outcome, Err: errcode.Errorf(errcode.PathInvalid, "a\xff")})
		if _, err := proto.Marshal(m); err != nil || plan.Outcome(m.GetOutcome()) != outcome {
			t.Errorf("ToSyncEntry with the outcome %v has %v, and Marshal returns %v; want the same outcome, nil",
				outcome, m.GetOutcome(), err)
		}
	}
}

// FuzzMaxDelete checks that a limit which is accepted is shown in a form with the same meaning.
func FuzzMaxDelete(f *testing.F) {
	for _, seed := range []string{"", "0", "100", "2.5%", "off", "-1", "101%", "%"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, limit string) {
		m := syncWith(t, `"delete": "OWN"`)
		m.MaxDelete = limit
		spec, _, e := Names{}.ToSyncSpec(m, &backend.Resolver{}, noSecret)
		if e != nil {
			return
		}
		m.MaxDelete = ToSync(&syncs.State{Spec: spec}, nil).GetMaxDelete()
		if again, _, e := (Names{}).ToSyncSpec(m, &backend.Resolver{}, noSecret); e != nil || !again.Equal(&spec) {
			t.Errorf("%q is shown as %q: %v", limit, m.GetMaxDelete(), e)
		}
	})
}

func TestPausedSyncHasNoNextRun(t *testing.T) {
	for _, paused := range []bool{false, true} {
		s := &syncs.State{Spec: plan.Spec{Every: time.Hour}, NextRun: time.Now(), Paused: paused}
		shown := ToSync(s, nil).GetNextRunTime() != nil
		explained := strings.Contains(strings.Join(SyncReasons(s, nil, nil), " "), "next scheduled run")
		if shown == paused || explained == paused {
			t.Errorf("paused: %v, next run shown: %v, explained: %v", paused, shown, explained)
		}
	}
}

//go:build integration || race

package node

import (
	"bytes"
	"encoding/hex"
	"errors"
	"iter"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	"godwit/node/secret"
	"godwit/node/statestore"
	clusterpb "godwit/protos/godwit/cluster/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// The secrets keys of tests consist of one repeated byte.
const (
	oldKey = 'o'
	newKey = 'n'
)

// writeKeys writes a key file, and returns its sealer.
func (s *simulation) writeKeys(path string, keys ...byte) *secret.Sealer {
	s.Helper()
	var text string
	for _, key := range keys {
		text += hex.EncodeToString(bytes.Repeat([]byte{key}, secret.KeySize)) + "\n"
	}
	s.Check(os.WriteFile(path, []byte(text), 0o600))
	sealer, err := secret.FindSealer(path, "")
	s.Check(err)
	return sealer
}

// withKeys gives a node a key file of its own.
func (s *simulation) withKeys(keys ...byte) func(*config.Config) {
	return func(c *config.Config) {
		c.SecretsKeyFile = filepath.Join(s.TempDir(), "keys")
		s.writeKeys(c.SecretsKeyFile, keys...)
	}
}

func (s *simulation) reload(ip string, keys ...byte) error {
	s.writeKeys(s.Nodes[ip].cfg.SecretsKeyFile, keys...)
	return s.Nodes[ip].Reload()
}

func (s *simulation) rekey(through string, keys ...byte) (statestore.RekeyReport, error) {
	sealer := s.writeKeys(filepath.Join(s.TempDir(), "keys"), keys...)
	return statestore.RekeyRecords(s.Context(), s.Nodes[through].records, statestore.RekeyConfig{Sealer: sealer, LeaseExpiry: 16 * time.Second})
}

func errorOnly[T any](_ T, err error) error { return err }

func (s *simulation) syncRequest(origin *webtest.Origin, name string) *pb.CreateSyncRequest {
	root := "file://" + s.Shared.Root
	return &pb.CreateSyncRequest{Run: true, Sync: &pb.Sync{
		Name:     name,
		Template: nodetest.Between("", root+"/src/", root+"/copy-"+name+"/"),
		Delete:   pb.Sync_OWN,
		Webhook:  &pb.Webhook{Url: origin.URL("/hook")},
	}}
}

// createEveryKind creates a record of each kind with a name, and returns their ids.
func (s *simulation) createEveryKind(c *client.Client, origin *webtest.Origin, name string) map[record.Kind]string {
	s.Helper()
	ctx := s.Context()
	origin.Handle("/hook", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s.Check(os.MkdirAll(filepath.Join(s.Shared.Root, "src"), 0o700))
	s.Check(os.WriteFile(filepath.Join(s.Shared.Root, "src", "a"), []byte("a"), 0o600))
	s.Check(errorOnly(c.CreateSync(ctx, s.syncRequest(origin, name))))
	s.Check(errorOnly(c.CreateGroup(ctx, &pb.Group{Name: name})))
	s.Check(errorOnly(c.CreateRemote(ctx, &pb.Remote{Name: name, Url: origin.URL("/"), Secret: &pb.RemoteSecret{Token: "t"}})))
	s.Check(errorOnly(c.CreateWarmSet(ctx, &pb.WarmSet{
		Name:     name,
		Manifest: []byte(origin.URL("/item") + "\n"),
		Download: &pb.Transfer{Destination: &pb.Endpoint{Url: "s3://results/warm-" + name + "/"}},
	})))
	s.Check(errorOnly(c.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: name, Webhook: &pb.Webhook{Url: origin.URL("/hook")}})))
	member := nodetest.Between(name, origin.URL("/f"), "s3://results/"+name)
	member.CompletionGroup = name
	s.After(c, time.Second, member)
	s.Check(errorOnly(c.EnableCompletionGroup(ctx, name)))
	time.Sleep(5 * time.Second)
	group, err := c.CompletionGroup(ctx, name)
	s.Check(err)
	return map[record.Kind]string{
		record.KindTransfer:   name,
		record.KindSync:       name,
		record.KindGroup:      name,
		record.KindRemote:     name,
		record.KindWarm:       name,
		record.KindCompletion: name,
		record.KindTask:       group.GetTask().GetId(),
	}
}

// listed returns the entries of all lists, with the messages of their errors.
func (s *simulation) listed(c *client.Client) map[record.Address]string {
	s.Helper()
	ctx := s.Context()
	all := map[record.Address]string{}
	addListed(s, all, record.KindTransfer, c.List(ctx, &pb.ListTransfersRequest{}), (*pb.Transfer).GetId)
	addListed(s, all, record.KindSync, c.Syncs(ctx), (*pb.Sync).GetName)
	addListed(s, all, record.KindGroup, c.Groups(ctx), (*pb.Group).GetName)
	addListed(s, all, record.KindRemote, c.Remotes(ctx), (*pb.Remote).GetName)
	addListed(s, all, record.KindWarm, c.WarmSets(ctx), (*pb.WarmSet).GetName)
	addListed(s, all, record.KindCompletion, c.CompletionGroups(ctx), (*pb.CompletionGroup).GetId)
	addListed(s, all, record.KindTask, c.Tasks(ctx), (*pb.Task).GetId)
	return all
}

func addListed[T interface{ GetError() *pb.Error }](s *simulation, all map[record.Address]string, kind record.Kind, list iter.Seq2[T, error], id func(T) string) {
	s.Helper()
	for entry, err := range list {
		if err != nil {
			s.Fatalf("list of the kind %s: %v", kind.Noun(), err)
		}
		all[record.Address{Kind: kind, ID: id(entry)}] = entry.GetError().GetMessage()
	}
}

// metric returns the lines of a metric of a node.
func (s *simulation) metric(ip, name string) (lines []string) {
	response := httptest.NewRecorder()
	s.Nodes[ip].metrics.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range strings.Lines(response.Body.String()) {
		if strings.HasPrefix(line, name) && !strings.HasSuffix(line, " 0\n") {
			lines = append(lines, line)
		}
	}
	return lines
}

func TestKeyChangesWhileNodesWork(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		ctx := s.Context()
		origin := webtest.New(s, webtest.Options{Seed: 1, Size: 1000, Addr: ":80", Listen: s.Servers.Listen})
		slow := webtest.New(s, webtest.Options{Seed: 1, Size: 600_000, Addr: ":81", Listen: s.Servers.Listen, Behavior: webtest.Behavior{Rate: 10_000}})
		ips := []string{"10.0.0.1", "10.0.0.2"}
		c := s.Client(s.Start(ips[0], s.withKeys(oldKey)), s.Start(ips[1], s.withKeys(oldKey)))
		time.Sleep(5 * time.Second)
		s.createEveryKind(c, origin, "x")
		sync, err := c.CreateSync(ctx, s.syncRequest(origin, "x"))
		s.Check(err)
		repeated := nodetest.Between("once", origin.URL("/f"), "s3://results/once")
		s.After(c, time.Second, repeated)
		s.Check(c.Delete(ctx, "once"))
		running := s.After(c, time.Second, nodetest.Between("running", slow.URL("/f"), "s3://results/running"))

		// A node does not seal with a key that another node lacks, and rekey waits for that.
		if err := s.reload(ips[0], newKey, oldKey); err == nil || !strings.Contains(err.Error(), "node 10.0.0.2 is missing this file's first key") {
			s.Fatalf("a new first key on one node: %v", err)
		}
		s.Check(s.reload(ips[1], newKey, oldKey))
		if _, err := s.rekey(ips[0], newKey, oldKey); !errors.Is(err, statestore.ErrOtherKey) || !strings.Contains(err.Error(), "node 10.0.0.1 encrypts") {
			s.Fatalf("rekey beside a node with the old key: %v", err)
		}
		s.Check(s.Nodes[ips[0]].Reload())
		report, err := s.rekey(ips[0], newKey, oldKey)
		if err != nil || !report.Complete() || report.Resealed < 7 {
			s.Fatalf("rekey: %+v, %v", report, err)
		}
		if again, err := s.rekey(ips[0], newKey, oldKey); err != nil || again.Resealed != 0 {
			s.Errorf("rekey again: %+v, %v", again, err)
		}
		for _, ip := range ips {
			s.Check(s.reload(ip, newKey))
		}

		// The running transfer has kept its owner, who has not written the old ciphertext back.
		if got := s.Get(c, "running"); got.GetStatus() != pb.Transfer_RUNNING {
			s.Fatalf("the transfer did not run throughout: %v", got)
		}
		time.Sleep(time.Minute)
		if got := s.Get(c, "running"); got.GetStatus() != pb.Transfer_COMPLETED || !proto.Equal(got.GetOwner(), running.GetOwner()) {
			s.Errorf("the transfer of %v: %v", running.GetOwner(), got)
		}
		for _, ip := range ips {
			if fenced := s.metric(ip, "godwit_fenced_writes_total"); fenced != nil {
				s.Errorf("node %s has godwit_fenced_writes_total %v, want no such series", ip, fenced)
			}
			s.Kills[ip]()
		}

		if _, err := s.Try(ips[0], s.withKeys(oldKey)); err == nil || !strings.Contains(err.Error(), report.Key) {
			s.Fatalf("a node with only the old key: %v", err)
		}
		c = s.Client(s.Start(ips[0], s.withKeys(newKey)))
		time.Sleep(20 * time.Second)
		for at, failure := range s.listed(c) {
			if failure != "" {
				s.Errorf("with only the new key %s is listed with the error %s, want none", at, failure)
			}
		}
		same, err := c.CreateSync(ctx, s.syncRequest(origin, "x"))
		if err != nil || same.GetWebhook().GetSecret() != sync.GetWebhook().GetSecret() {
			s.Errorf("the same sync has not kept its generated secret: %v", err)
		}
		if got, err := c.Create(ctx, repeated, true); err != nil || got.GetStatus() != pb.Transfer_COMPLETED {
			s.Errorf("the result from before is not recognized: %v, %v", got, err)
		}
	})
}

func TestNodesMustOpenEachOthersSecrets(t *testing.T) {
	sealer := func(keys string) *secret.Sealer {
		var all [][]byte
		for _, key := range []byte(keys) {
			all = append(all, bytes.Repeat([]byte{key}, secret.KeySize))
		}
		s, _ := secret.NewSealer(all...)
		return s
	}
	for _, tt := range []struct {
		joining, member string
		want            string
	}{
		{"a", "a", ""},
		{"ab", "a", ""},
		{"ba", "ab", ""},
		{"ba", "a", "is missing this file's first key"},
		{"a", "ba", "which is not in this file"},
		{"a", "ab", ""},
	} {
		hello, _ := keyHello(sealer(tt.joining))
		member := &Node{sealer: sealer(tt.member)}
		err := compareKeys("n1", hello, &clusterpb.HelloResult{SameKey: member.sharesKeys(hello), Keys: member.sealer.KeyIDs()})
		if (err == nil) != (tt.want == "") || (err != nil && !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("compareKeys with the keys %q joining %q = %v, want an error with %q (nil if empty)",
				tt.joining, tt.member, err, tt.want)
		}
	}
}

// corruptions make a record unreadable. They return nil for a kind to which they do not apply.
var corruptions = map[record.Reason]func(key string, raw []byte) []byte{
	record.Damaged:  func(_ string, raw []byte) []byte { return raw[:len(raw)/2] },
	record.Unserved: func(_ string, raw []byte) []byte { return raw }, // see refuseReads
	record.UnknownKey: func(key string, raw []byte) (out []byte) {
		d, _ := record.Decode(key, raw)
		old, _ := secret.NewSealer(bytes.Repeat([]byte{oldKey}, secret.KeySize))
		other, _ := secret.NewSealer(bytes.Repeat([]byte{newKey}, secret.KeySize))
		other.Add(old)
		if changed, _ := d.Reseal(other); changed {
			out, _ = d.EncodeInPlaceOf("")
		}
		return out
	},
	record.LaterFormat: func(key string, raw []byte) (out []byte) {
		if env, err := record.OpenEnvelope(raw); err == nil && record.ShardOfKey(key) >= 0 {
			env.Format = record.NewestFormat + 1
			out, _ = proto.Marshal(env)
		}
		return out
	},
}

// refuseReads makes the store answer 500 to reads of records, until they are deleted.
func (s *simulation) refuseReads(records ...record.Address) {
	var refused sync.Map
	for _, at := range records {
		refused.Store("state/cluster/"+at.Key(), true)
	}
	s.Store.SetFaults(func(call s3test.Call) s3test.Fault {
		if call.Op == "DeleteObject" {
			refused.Delete(call.Name)
		}
		if _, ok := refused.Load(call.Name); ok && call.Op == "GetObject" {
			return s3test.Fault{Status: http.StatusInternalServerError, Code: "InternalError"}
		}
		return s3test.Fault{}
	})
}

// corruptEveryKind starts a node on a store with a healthy and an unreadable record of each kind.
func (s *simulation) corruptEveryKind(ip string, origin *webtest.Origin, reason record.Reason) (*client.Client, []record.Address) {
	c := s.Client(s.Start(ip, s.withKeys(oldKey)))
	s.createEveryKind(c, origin, "healthy")
	broken := s.createEveryKind(c, origin, "broken")
	s.Kills[ip]()
	time.Sleep(time.Second) // for writes that are on their way
	state := s.Nodes[ip].state
	state.S3.Dial = s.Servers.Dial
	records, err := state.OpenRecords()
	s.Check(err)
	var corrupted []record.Address
	for kind, id := range broken {
		at := record.Address{Kind: kind, ID: id}
		rec, err := records.Get(s.Context(), at.Key())
		s.Check(err)
		if body := corruptions[reason](rec.Key, rec.Body); body != nil {
			s.Check(errorOnly(records.CompareAndSwap(s.Context(), rec.Key, body, rec.Version)))
			corrupted = append(corrupted, at)
		}
	}
	if reason == record.Unserved {
		s.refuseReads(corrupted...)
	}
	errorsExpected := func(c *config.Config) { c.Logger = slog.New(slog.DiscardHandler) }
	c = s.Client(s.Start(ip, s.withKeys(oldKey), errorsExpected))
	time.Sleep(30 * time.Second)
	if got := s.metric(ip, "godwit_records_unreadable"); len(got) != len(corrupted) || len(corrupted) < 5 {
		s.Errorf("%v are unreadable, and the metric is %q", corrupted, got)
	}
	return c, corrupted
}

func TestUnreadableRecordIsOneRecord(t *testing.T) {
	speedtest.Full(t)
	for reason := range corruptions {
		t.Run(string(reason), func(t *testing.T) {
			simulate(t, func(s *simulation) {
				const ip = "10.0.0.1"
				ctx := s.Context()
				origin := webtest.New(s, webtest.Options{Seed: 1, Size: 1000, Addr: ":80", Listen: s.Servers.Listen})
				c, corrupted := s.corruptEveryKind(ip, origin, reason)
				if got := s.metric(ip, `godwit_records_unreadable{kind="sync",name="broken",namespace="default",reason="`+string(reason)); got == nil {
					s.Error("the metric does not name the sync")
				}
				before := s.listed(c)
				for at, failure := range before {
					if slices.Contains(corrupted, at) != strings.Contains(failure, at.Kind.Noun()+" "+at.ID+" ") {
						s.Errorf("%s is listed with the error %q", at, failure)
					}
				}
				s.Check(errorOnly(c.CreateSync(ctx, s.syncRequest(origin, "new"))))

				// Neither a selection nor a repair removes them.
				_, _ = c.Bulk(ctx, &pb.BulkTransfersRequest{
					Action: pb.BulkTransfersRequest_DELETE,
					Filter: &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{pb.Transfer_FAILED}},
				})
				n := s.Nodes[ip]
				s.Check(errorOnly(statestore.CheckRecords(ctx, statestore.CheckConfig{Records: n.records, Sealer: n.sealer, Repair: true, SkipLeftovers: true})))
				d := &doctor{ctx: ctx}
				d.records(n.state, n.records, n.sealer)
				if len(d.report.Findings) != len(corrupted) || d.report.Safe() {
					s.Errorf("doctor: %v", d.report.Findings)
				}
				if report, err := s.rekey(ip, oldKey); err != nil || len(report.Findings) != len(corrupted) || report.Complete() {
					s.Errorf("rekey: %+v, %v", report, err)
				}

				if err := c.DeleteRemote(ctx, "broken", false); err == nil || !strings.Contains(err.Error(), "sync broken (possibly") {
					s.Errorf("the removal of a remote that the sync may use: %v", err)
				}
				remove := map[record.Kind]func(string) error{
					record.KindTransfer:   func(id string) error { return c.Delete(ctx, id) },
					record.KindSync:       func(id string) error { return c.DeleteSync(ctx, id) },
					record.KindGroup:      func(id string) error { return c.DeleteGroup(ctx, id) },
					record.KindRemote:     func(id string) error { return c.DeleteRemote(ctx, id, true) },
					record.KindWarm:       func(id string) error { return c.DeleteWarmSet(ctx, id) },
					record.KindCompletion: func(id string) error { return c.DeleteCompletionGroup(ctx, id) },
					record.KindTask:       func(id string) error { return c.DeleteTask(ctx, id) },
				}
				for _, at := range corrupted {
					if _, found := before[at]; !found {
						s.Errorf("%s is not listed", at)
					}
					if err := remove[at.Kind](at.ID); err != nil {
						s.Errorf("remove %s: %v", at, err)
					}
					delete(before, at)
				}
				time.Sleep(time.Minute)
				after := s.listed(c)
				maps.DeleteFunc(after, func(at record.Address, _ string) bool {
					_, old := before[at]
					return !old && !slices.Contains(corrupted, at) // the new sync and its task
				})
				if !maps.Equal(before, after) || s.metric(ip, "godwit_records_unreadable") != nil {
					s.Errorf("after the removal: %v, want %v; metric %q", after, before, s.metric(ip, "godwit_records_unreadable"))
				}
				s.Check(errorOnly(c.CreateSync(ctx, s.syncRequest(origin, "broken"))))
			})
		})
	}
}

func TestRecordsReturnWhenTheStoreServesThem(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		origin := webtest.New(s, webtest.Options{Seed: 1, Size: 1000, Addr: ":80", Listen: s.Servers.Listen})
		c, _ := s.corruptEveryKind(ip, origin, record.Unserved)
		time.Sleep(5 * time.Minute) // the first recheck fails
		s.refuseReads()
		time.Sleep(5 * time.Minute)
		if got := s.metric(ip, "godwit_records_unreadable"); got != nil {
			s.Errorf("without a request: %q", got)
		}
		for at, failure := range s.listed(c) {
			if failure != "" {
				s.Errorf("after the store serves the records again %s is listed with the error %s, want none", at, failure)
			}
		}
	})
}

func TestWorkWaitsForUnservedRecords(t *testing.T) {
	speedtest.Full(t)
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		ctx := s.Context()
		origin := webtest.New(s, webtest.Options{Seed: 1, Size: 600_000, Addr: ":80", Listen: s.Servers.Listen, Behavior: webtest.Behavior{Rate: 10_000}})
		c := s.Client(s.Start(ip, s.withKeys(oldKey)))
		s.createEveryKind(c, origin, "x")
		s.Kills[ip]()
		s.Store.SetFaults(func(call s3test.Call) s3test.Fault {
			at := record.AddressOf(call.Name)
			if call.Op == "GetObject" && (at == record.TransferAt("x") || at.Kind == record.KindBatch || at.Kind == record.KindRemote) {
				return s3test.Fault{Status: http.StatusForbidden, Code: "InvalidObjectState"}
			}
			return s3test.Fault{}
		})
		c = s.Client(s.Start(ip, s.withKeys(oldKey), func(c *config.Config) { c.Logger = slog.New(slog.DiscardHandler) }))
		s.Check(errorOnly(c.CreateSync(ctx, s.syncRequest(origin, "new"))))
		time.Sleep(time.Minute)
		if s.metric(ip, `godwit_records_unreadable{kind="batch"`) == nil {
			s.Error("no batch is set aside")
		}
		if group, err := c.CompletionGroup(ctx, "x"); err != nil || group.GetTask() != nil {
			s.Errorf("the group has not waited: %v, %v", group, err)
		}
		if _, err := s.Nodes[ip].remotes.In("default").Current(ctx, "x"); !errcode.Has(err, errcode.StoreUnavailable) {
			s.Errorf("transfers do not wait for the remote: %v", err)
		}
		s.Store.SetFaults(nil)
		time.Sleep(6 * time.Minute)
		s.Check(errorOnly(os.Stat(filepath.Join(s.Shared.Root, "copy-new", "a"))))
		if group, err := c.CompletionGroup(ctx, "x"); err != nil || group.GetTask() == nil || s.Get(c, "x").GetStatus() != pb.Transfer_COMPLETED {
			s.Errorf("the member has not resumed: %v, %v", group, err)
		}
	})
}

func TestRecordsReturnWithTheirKey(t *testing.T) {
	simulate(t, func(s *simulation) {
		const ip = "10.0.0.1"
		origin := webtest.New(s, webtest.Options{Seed: 1, Size: 1000, Addr: ":80", Listen: s.Servers.Listen})
		c, _ := s.corruptEveryKind(ip, origin, record.UnknownKey)
		if _, err := c.Create(s.Context(), nodetest.Between("broken", origin.URL("/f"), "s3://results/other"), true); client.CodeOf(err) != string(errcode.Quarantined) {
			s.Errorf("a transfer with the id of an unreadable one: %v", err)
		}
		s.Check(s.reload(ip, oldKey, newKey))
		time.Sleep(time.Minute)
		if got := s.metric(ip, "godwit_records_unreadable"); got != nil {
			s.Errorf("with the key: %q", got)
		}
		for at, failure := range s.listed(c) {
			if failure != "" {
				s.Errorf("after the key was reloaded %s is listed with the error %s, want none", at, failure)
			}
		}
	})
}

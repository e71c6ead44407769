package chaos

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/chaos/nodes"
	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/secret"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/webtest"
)

// threeNodes starts a three-node cluster and returns it along with its state store.
func threeNodes(ctx context.Context, t *testing.T) (*nodes.Cluster, *s3test.Fake) {
	t.Helper()
	fake := s3test.NewFake(t)
	env := []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey, "AWS_ENDPOINT_URL=" + fake.Endpoint}
	c, err := nodes.New(ctx, nodes.Options{Binary: binary(t), Folder: t.TempDir(), Nodes: 3, Store: func(int) (string, []string) {
		return "s3://state/cluster?endpoint=" + fake.Endpoint, env
	}})
	if c != nil {
		t.Cleanup(c.Close)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c, fake
}

// completedElsewhere waits for a transfer to complete on another node after its node was killed.
func completedElsewhere(ctx context.Context, t *testing.T, c *nodes.Cluster, id string, killed *nodes.Node) {
	t.Helper()
	shown := &pb.Transfer{}
	for !client.Terminal(shown.GetStatus()) {
		if err := nodes.Idle(ctx, nodes.Glance); err != nil {
			t.Fatalf("waiting for the transfer to end: %v; it is %v\n%s", err, shown, c.Tails())
		}
		if now, err := nodes.AskAny(ctx, c, func(ctx context.Context, n *nodes.Node) (*pb.Transfer, error) { return n.Get(ctx, id) }); err == nil {
			shown = now
		}
	}
	if shown.GetStatus() != pb.Transfer_COMPLETED || shown.GetOwner().GetNode() == killed.Name {
		t.Errorf("%v, %s was killed", shown, killed.Name)
	}
}

// TestKillNodeMidTransfer starts a download on a three-node cluster and kills the node running it.
// Another node must resume and complete the download.
func TestKillNodeMidTransfer(t *testing.T) {
	t.Parallel()
	const size = 40 * mib
	ctx := afterBuild(t, waitTimeout)
	c, fake := threeNodes(ctx, t)
	origin := webtest.New(t, webtest.Options{Size: size, Seed: 3, Behavior: webtest.Behavior{Rate: rate}})
	_, err := c.Nodes()[0].Create(ctx, &pb.Transfer{
		Id: "big", Source: &pb.Endpoint{Url: origin.URL("/big")}, Destination: &pb.Endpoint{Url: "s3://results/big"}, PartSize: 5 * mib, Connections: 2,
	}, true)
	if err != nil {
		t.Fatal(err)
	}
	if err := origin.WaitServed(ctx, size*3/4); err != nil {
		t.Fatal(err)
	}
	shown, err := c.Nodes()[0].Get(ctx, "big")
	if err != nil {
		t.Fatal(err)
	}
	owner := c.Node(shown.GetOwner().GetNode())
	owner.Kill()
	completedElsewhere(ctx, t, c, "big", owner)
	if err := origin.Content().Verify(bytes.NewReader(fake.Objects()["results/big"])); err != nil {
		t.Error(err)
	}
	// Allow for in-flight parts and buffered data. Restarting from the beginning would exceed
	// this margin.
	if again := origin.BytesServed() - size; again > 24*mib {
		t.Errorf("%d bytes were fetched twice", again)
	}
}

// TestKillNodeMidTransferWithFiles_Long is like TestKillNodeMidTransfer, but transfers to and from file
// servers. All transfers run on the same node, which is killed halfway through.
func TestKillNodeMidTransferWithFiles_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	const size, crawl = 72 * mib, mib / 4
	ctx := afterBuild(t, waitTimeout)
	c, state := threeNodes(ctx, t)
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{7}).Read(content)
	files := nodes.Files(filepath.Dir(c.Nodes()[0].Log))
	far := t.TempDir()
	for _, name := range []string{filepath.Join(far, "f"), filepath.Join(files, "f")} {
		hourAgo := time.Now().Add(-time.Hour)
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		} else if err := os.Chtimes(name, hourAgo, hourAgo); err != nil {
			t.Fatal(err)
		}
	}
	from := sftptest.New(t, far, nil)
	to := sftptest.New(t, far, nil)
	plain := ftptest.New(t, far)
	all := []struct {
		name, source, dest string // the transferred file is named after the transfer ID
		key                ssh.PublicKey
		moved              *atomic.Int64
		folder             string
	}{
		{"sftp", "sftp://" + from.Addr + "/~/f", "file://" + files + "/", from.HostKey, &from.Moved, files},
		{"ftp", "ftp://" + plain.Addr + "/f", "file://" + files + "/", from.HostKey, &plain.Moved, files},
		{"upload", "file://" + files + "/f", "sftp://" + to.Addr + "/~/", to.HostKey, &to.Moved, far},
	}
	ids := map[string]string{}
	victim := c.Nodes()[1]
	for _, at := range all {
		want := &pb.Transfer{
			Source: &pb.Endpoint{Url: at.source}, Destination: &pb.Endpoint{}, LimitRate: crawl, Connections: 2,
			Headers: []*pb.Header{{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte("bob:sesame"))}},
			Network: &pb.Network{HostKey: ssh.FingerprintSHA256(at.key)},
		}
		if at.name == "upload" {
			want.Direction = pb.Transfer_UPLOAD
		}
		ids[at.name] = createOn(ctx, t, c, victim, at.name, at.dest, want)
	}
	limit := func(name string, rate int64) {
		if _, err := c.Nodes()[0].Client.Update(ctx, &pb.UpdateTransferRequest{Id: ids[name], LimitRate: &rate}); err != nil {
			t.Fatalf("changing the rate limit of %s: %v\n%s", name, err, c.Tails())
		}
	}
	// Throttle each transfer at the halfway point so that none finishes before the others catch up.
	fast := map[string]*atomic.Int64{}
	for _, at := range all {
		limit(at.name, rate)
		fast[at.name] = at.moved
	}
	for len(fast) > 0 {
		for name, moved := range fast {
			if moved.Load() >= size/2 {
				limit(name, crawl)
				delete(fast, name)
			}
		}
		if err := nodes.Idle(ctx, nodes.Glance); err != nil {
			t.Fatalf("waiting until every transfer has moved half of its content: %v\n%s", err, c.Tails())
		}
	}
	sealer, err := secret.LoadSealer(filepath.Join(filepath.Dir(victim.Log), "secrets.key"), "")
	if err != nil {
		t.Fatal(err)
	}
	// Wait for a checkpoint to resume the upload from. Checkpoints are infrequent when the disk is busy.
	for recordedOffset(t, state, sealer, ids["upload"]) < size/4 {
		if err := nodes.Idle(ctx, nodes.Glance); err != nil {
			t.Fatalf("waiting for a checkpoint at a quarter of the upload: %v\n%s", err, c.Tails())
		}
	}
	victim.Kill()
	for _, at := range all {
		limit(at.name, 0)
	}
	for _, at := range all {
		completedElsewhere(ctx, t, c, ids[at.name], victim)
		if got, err := os.ReadFile(filepath.Join(at.folder, ids[at.name])); err != nil || !bytes.Equal(got, content) {
			t.Errorf("%s: %d bytes arrived, %v", at.name, len(got), err)
		}
		again := at.moved.Load() - size
		t.Logf("%s: %.1f MiB were moved twice", at.name, float64(again)/mib)
		// Allow for in-flight parts and buffered data. A restart would resend half of the total.
		if again > 32*mib {
			t.Errorf("%s: %d bytes were moved twice", at.name, again)
		}
	}
}

// recordedOffset returns the offset at which another node would resume an upload.
func recordedOffset(t *testing.T, state *s3test.Fake, sealer *secret.Sealer, id string) int64 {
	t.Helper()
	envelope, err := record.OpenEnvelope(state.Objects()["state/cluster/"+record.TransferKey(id)])
	if err != nil {
		t.Fatal(err)
	}
	stored := &recordpb.Transfer{}
	if err := proto.Unmarshal(envelope.GetBody(), stored); err != nil {
		t.Fatal(err)
	}
	plain, err := sealer.Open(record.TransferKey(id), stored.GetSealed())
	if err != nil {
		t.Fatal(err)
	}
	hidden := &recordpb.Secret{}
	if err := proto.Unmarshal(plain, hidden); err != nil {
		t.Fatal(err)
	}
	return hidden.GetSession().GetOffset()
}

// createOn starts a transfer into folder, choosing an ID that is owned by node n.
func createOn(ctx context.Context, t *testing.T, c *nodes.Cluster, n *nodes.Node, name, folder string, want *pb.Transfer) (id string) {
	t.Helper()
	for i := range 50 {
		want.Id = fmt.Sprintf("%s%d", name, i)
		want.Destination.Url = folder + want.GetId()
		got, err := n.Create(ctx, want, false)
		if err != nil {
			t.Fatalf("creating transfer %s: %v\n%s", want.GetId(), err, c.Tails())
		}
		if got.GetOwner().GetNode() == n.Name {
			if _, err := n.Client.Start(ctx, want.GetId()); err != nil {
				t.Fatal(err)
			}
			return want.GetId()
		}
	}
	t.Fatalf("no transfer belongs to %s", n.Name)
	return ""
}

//go:build integration || race

package systemtest

import (
	"bytes"
	"encoding/base64"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/node/api/rpctest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/sftp/sftptest"
)

// TestTakeoverOfFileServers kills the process that downloads from an SFTP or FTP server at
// half of the file.
func TestTakeoverOfFileServers(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	const size = 32 << 20
	served := t.TempDir()
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{7}).Read(content)
	name := filepath.Join(served, "f")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	hourAgo := time.Now().Add(-time.Hour)
	if err := os.Chtimes(name, hourAgo, hourAgo); err != nil {
		t.Fatal(err)
	}
	secure := sftptest.New(t, served, nil)
	plain := ftptest.New(t, served)
	login := base64.StdEncoding.EncodeToString([]byte(sftptest.User + ":" + sftptest.Password))
	for protocol, url := range map[string]string{"sftp": "sftp://" + secure.Addr + "/~/f", "ftp": "ftp://" + plain.Addr + "/f"} {
		t.Run(protocol, func(t *testing.T) {
			dir := t.TempDir()
			dest := filepath.Join(t.TempDir(), "f")
			other := nodetest.StartHost(t, dir)
			_, err := nodetest.Attached(other).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: &pb.Transfer{
				Id: "t1", Source: &pb.Endpoint{Url: url}, Destination: &pb.Endpoint{Url: "file://" + dest}, LimitRate: 16 << 20,
				Headers: []*pb.Header{{Name: "Authorization", Value: "Basic " + login}}, Network: &pb.Network{HostKey: ssh.FingerprintSHA256(secure.HostKey)},
			}})
			if err != nil {
				t.Fatal(err)
			}
			untilStored(t, other, size/2)
			if err := other.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			<-other.Closed()
			got := nodetest.FollowToEnd(t, mustAttach(t, dir))
			if got.GetStatus() != pb.Transfer_COMPLETED {
				t.Fatalf("after the takeover the transfer ended as %v, want COMPLETED", got)
			}
			if there, err := os.ReadFile(dest); err != nil || !bytes.Equal(there, content) {
				t.Errorf("%d bytes are there, %v", len(there), err)
			}
			if n := got.GetProgress().GetRestarts(); n != 0 {
				t.Errorf("it began again %d times", n)
			}
		})
	}
}

// untilStored watches the transfer until size bytes are stored.
func untilStored(t *testing.T, a nodetest.Attachment, size int64) {
	t.Helper()
	stream, err := nodetest.Attached(a).WatchTransfers(t.Context(), &pb.WatchTransfersRequest{Ids: []string{"t1"}})
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	for response, err := range rpctest.Messages(stream) {
		if err != nil {
			t.Fatal(err)
		}
		if response.GetTransfer().GetProgress().GetBytesDone() >= size {
			return
		}
	}
	t.Fatal("the transfer ended before the bytes were stored")
}

package sftp_test

import (
	"fmt"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/place"
)

func TestKindsOfServers(t *testing.T) {
	for _, c := range []struct {
		software      string
		extensions    bool
		mode          place.SFTPMode
		keeps, shares bool
	}{
		{software: "OpenSSH_9.2", extensions: true, keeps: true, shares: true},
		{software: "dropbear_2022.83", extensions: true, keeps: true, shares: true},
		{software: "rclone/v1.60.1", keeps: true, shares: true},
		{software: "SFTPGo_2.6.4", shares: true},
		{software: "AWS_SFTP_1.2", shares: true},
		{software: "AzureSSH_1.0.0", shares: true},
		{software: "OpenSSH_9.2"},
		{software: "dropbear_2022.83"},
		{software: "Go", extensions: true},
		{software: "Go", mode: place.SFTPFiles, keeps: true, shares: true},
		{software: "OpenSSH_9.2", extensions: true, mode: place.SFTPMailbox},
	} {
		setUp := func(d *distant) {
			d.Software.Store(&c.software)
			d.OpenSSHExtensions.Store(c.extensions)
			d.mode = c.mode
		}
		t.Run(fmt.Sprint(c.software, c.extensions, c.mode), func(t *testing.T) {
			withServer(t, setUp, func(d *distant) {
				names := d.put("f%d", 4)
				shares := true
				ctx := backend.OnUnshared(d.t.Context(), func(bool) { shares = false })
				r, err := d.client.Open(ctx, d.at(names[0]).Request())
				d.succeed(err)
				r.Body.Close()
				time.Sleep(rtt) // for the CLOSE, which nobody waits for
				if r.OpenOnce == c.keeps || shares != c.shares {
					d.t.Errorf("keeps files: %v, shares sessions: %v; want %v and %v", !r.OpenOnce, shares, c.keeps, c.shares)
				}
				if c.shares {
					d.costs(6, 4*6, func() { d.succeed(each(names, d.getSmall)...) })
				}
			})
		})
	}
}

func TestGatewayThatRemovesFilesLosesNone(t *testing.T) {
	mailbox := &sftptest.DeleteOnRead{LosesOpenFile: true}
	setUp := func(d *distant) {
		d.Software.Store(new("SFTPGo_2.6.4"))
		d.ServeDeleteOnRead(mailbox)
	}
	withServer(t, setUp, func(d *distant) {
		names := d.put("f%d", 40)
		d.succeed(each(names, d.getSmall)...)
		for _, name := range names {
			if n := mailbox.Opens(name); n != 1 {
				d.t.Errorf("%s was opened %d times, want once", name, n)
			}
		}
	})
}

func TestFilesModeWithOneFileInASession(t *testing.T) {
	setUp := func(d *distant) {
		d.mode = place.SFTPFiles
		d.MaxHandles.Store(1)
	}
	withServer(t, setUp, func(d *distant) {
		d.succeed(each(d.put("f%d", 12), d.getSmall)...)
	})
}

package ftp

import "testing"

func FuzzAnnouncement(f *testing.F) {
	f.Add("150 Opening BINARY mode data connection for a (1).bin (600000 bytes).\r\n")
	f.Add("125 (99999999999999999999 bytes)")
	f.Fuzz(func(t *testing.T, traffic string) {
		var a announcement
		if n, err := a.Write([]byte(traffic)); n != len(traffic) || err != nil || a.size < 0 {
			t.Errorf("%d, %v, size %d", n, err, a.size)
		}
	})
}
